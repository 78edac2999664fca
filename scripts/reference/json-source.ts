/** The access to the source text of JSON, which the TypeScript of typedoc does not declare. */

export {}

declare global {
  interface JSON {
    rawJSON(text: string): unknown
    // biome-ignore lint/suspicious/noExplicitAny: it must match the standard overload, whose place it takes.
    parse(text: string, reviver: (key: string, value: any, context: { source?: string }) => unknown): any
  }
}
