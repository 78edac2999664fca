/** The SHA-1 of the counting scripts of rate limiters. `npm run libraries` checks them with the libraries themselves. */

export const BETTER_AUTH = '2780abec6e1ce30ab4950f2f6495233d3d37537f'
export const NEST_THROTTLER = 'f1e0da9c495676ab6904eb80db1f2811d5347f58'
export const FLASK_LIMITER = '628bd136a573a06b346879695681af12ccef300f'
/** By the first version with that script. All take a flag that renews the window, and then its length in ms. */
export const RATE_LIMIT_REDIS = {
  '4.0.0': '3f424a504987d231baa2e19159bb5def8ad32f87',
  '4.2.1': 'b829ec02dca78a148dfc75dd3c86f488ed007c68',
  '4.2.3': '81dbecea94d2d10514719b20ed51faf711529d9d',
} as const
