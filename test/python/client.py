"""A client of hearsay in Python, written from PROTOCOL.md alone: it puts, gets, scans and watches, and prints what it
hears, a line of JSON each. Needs Debian's python3-websockets and python3-msgpack."""

import asyncio
import json
import sys

import msgpack
import websockets

WIRE = 4
HELLO, GET, WRITE, SCAN, WATCH = range(5)
ENTRY, WRITTEN, PAGE, EVENTS = range(32, 36)
ERROR = 38
MORE = 21
MIRROR_CURSOR = 53


class Client:
    def __init__(self, socket):
        self.socket = socket
        self.last_id = 0
        self.answers = {}

    async def say(self, kind, *fields):
        """Sends a request; its answers come into the queue that this returns."""
        self.last_id += 1
        queue = self.answers[self.last_id] = asyncio.Queue()
        await self.socket.send(msgpack.packb([kind, self.last_id, *fields]))
        return queue

    async def listen(self):
        async for frame in self.socket:
            unpacker = msgpack.Unpacker()
            unpacker.feed(frame)
            for kind, number, *fields in unpacker:
                if kind == HELLO:
                    continue  # Others have come or gone.
                if kind == ERROR:
                    raise RuntimeError(f"{fields[0]}: {fields[1]}")
                if number in self.answers:
                    self.answers[number].put_nowait((kind, fields))

    async def ask(self, kind, *fields):
        _, answer = await (await self.say(kind, *fields)).get()
        return answer

    async def put(self, key, value):
        change = [key, json.dumps(value).encode(), None, None]
        time, origin, *_ = await self.ask(WRITE, [change], 1, None, None)
        return int(time), origin

    async def get(self, key):
        _, entries, _ = await self.ask(GET, key, True)
        return value_of(entries[0]) if entries else None

    async def scan(self, gte):
        while True:
            _, entries, more, _ = await self.ask(SCAN, [None, gte, None, None], False, 2, True, False, None)
            for entry in entries:
                yield entry[2], value_of(entry)
            if not more:
                return
            gte = entries[-1][2] + "\0"

    async def watch(self):
        queue = await self.say(WATCH, [None] * 4, *[None] * 4)
        number = self.last_id
        is_ready = False
        while True:
            kind, fields = await queue.get()
            if kind == MIRROR_CURSOR:
                continue  # This client never resumes a watch.
            _, entries, ready, _ = fields
            for entry in entries:
                yield entry[2], value_of(entry)
            if ready:
                yield "ready", None
            is_ready = is_ready or ready
            if not is_ready:
                await self.say(MORE, number)


def value_of(entry):
    """None: deleted."""
    return None if entry[3] is None else json.loads(entry[3])


def tell(*what):
    print(json.dumps(what), flush=True)


async def main(url):
    async with websockets.connect(url) as socket:
        await socket.send(msgpack.packb([HELLO, WIRE, "", ""]))
        _, wire, _, name, *_ = msgpack.unpackb(await socket.recv())
        tell("hello", wire, name)
        client = Client(socket)
        # Ends the rest of it when the node complains.
        async with asyncio.TaskGroup() as group:
            listening = group.create_task(client.listen())
            await speak(client)
            listening.cancel()


async def speak(client):
    tell("get", await client.get("from node"))
    tell("get", await client.get("nothing"))
    _, origin = await client.put("from python", {"ä": [1, 2.5, None]})
    tell("put", origin.split("/")[0])
    async for key, value in client.scan("b"):
        tell("scan", key, value)
    async for key, value in client.watch():
        tell("watch", key, value)
        if key == "end":
            break


asyncio.run(main(sys.argv[1]))
