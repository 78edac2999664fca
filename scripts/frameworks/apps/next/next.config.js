// hearsay needs none of these settings. They select the strictest kind of build, with several workers on any machine.
export default { output: 'standalone', cacheComponents: true, experimental: { cpus: 3 } }
