export default defineEventHandler(async () => `Hello, visitor ${await store().counter('visits').add(1)}`)
