/**
 * Decides whether two runs have failed in the same way. All failed assertions have the same kind of error, and a message often
 * contains values that change with the faults. So the place in the user's code decides.
 */

import type { SimulateResult } from './simulate.ts'

type Failed = Pick<SimulateResult, 'violation' | 'error'>

interface Frame {
  /** The file, line and column. */
  readonly place: string
  /** The function was only awaiting the one that threw. */
  readonly isAwaiting: boolean
}

/** Matches `at name (place)` and `at place`. */
const FRAME = /^\s*at (async )?(?:.*? \()?(.*:\d+:\d+)\)?$/
/** The runtime, and libraries such as those for assertions. */
const FOREIGN = /^(node|ext):|[\\/]node_modules[\\/]/

export function isSameFailure(one: Failed, other: Failed): boolean {
  if (kindOf(one) !== kindOf(other)) return false
  const ofOne = userFramesOf(one)
  const ofOther = userFramesOf(other)
  if (ofOne[0]?.place !== ofOther[0]?.place) return false
  // The user's own helper may throw for several assertions. These differ both in their messages and in their callers.
  return Object(one.error).message === Object(other.error).message || callersOf(ofOne) === callersOf(ofOther)
}

function kindOf({ violation, error }: Failed): string {
  const { name, code } = Object(error)
  return `${violation?.id} ${name} ${code}`
}

function callersOf(frames: readonly Frame[]): string {
  return frames.flatMap(({ place, isAwaiting }) => (isAwaiting ? [] : place)).join()
}

/** A violation that the simulator has found has no place in the program. */
function userFramesOf({ violation, error }: Failed): readonly Frame[] {
  if (error === violation) return []
  const own = ownFolders()
  return framesOf(error).filter(({ place }) => !FOREIGN.test(place) && !own.some((folder) => place.startsWith(folder)))
}

/** In a clone or a linked package, hearsay is not below `node_modules`. A stack names its folders in the runtime's notation. */
function ownFolders(): readonly string[] {
  const [frame] = framesOf(new Error())
  const [, root, slash] = /^(.*([\\/]))(?:src\2(?:library|commonjs)|sim\2program)\2/.exec(frame?.place ?? '') ?? []
  return root === undefined ? [] : [`${root}src${slash}`, `${root}sim${slash}`]
}

function framesOf(error: unknown): readonly Frame[] {
  const { stack, message } = Object(error)
  if (typeof stack !== 'string') return []
  // A message may quote another stack.
  const lines = stack.replace(typeof message === 'string' ? message : '', '').split('\n')
  return lines.flatMap((line) => {
    const [, awaiting, place] = FRAME.exec(line) ?? []
    return place === undefined ? [] : [{ place, isAwaiting: awaiting !== undefined }]
  })
}
