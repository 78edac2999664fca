// server/plugins/store.js
export default defineNitroPlugin((nitro) => {
  nitro.hooks.hook('close', () => globalThis.hearsay?.close())
})
