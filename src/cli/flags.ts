/** Re-exports the flag helpers under the path that programs written for earlier releases import. */

export * from './command/flags.ts'
