// ecosystem.config.cjs
module.exports = {
  apps: [
    { name: 'hearsay', script: 'hearsay', args: 'serve', interpreter: 'none', kill_timeout: 10_000 },
    { name: 'web', script: 'web.js', exec_mode: 'cluster', instances: 2, listen_timeout: 30_000, kill_timeout: 10_000 },
  ],
}
