/** The iterators of paged reads, which a program can end early with `await using`. */

/// <reference lib="esnext.disposable" preserve="true" />

/** An async iterator that ends when its reader leaves the loop, calls `return` or disposes of it. */
export interface DisposableIterator<T> extends AsyncIterableIterator<T>, AsyncDisposable {
  /** Ends the iteration and releases its resources, as leaving the loop does. */
  return(value?: unknown): Promise<IteratorResult<T>>
  /** Returns the iterator itself. */
  [Symbol.asyncIterator](): DisposableIterator<T>
}
