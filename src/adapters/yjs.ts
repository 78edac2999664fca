/**
 * The package entry `hearsay/yjs`: a provider that keeps a Yjs document in a store and shares it with other editors.
 *
 * @module hearsay/yjs
 */

export { HearsayProvider } from './yjs/hearsay-provider.ts'
export type { ProviderEvents, ProviderListener, ProviderOptions, ProviderStatus } from './yjs/provider-types.ts'
