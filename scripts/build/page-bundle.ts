/**
 * Builds the pages for browsers, and the modules for pages without a bundler. The dashboard becomes one HTML file
 * with its script and its style, and the policy that allows nothing else. The simulator writes the script of its report
 * into each report.
 */

import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'rolldown'
import { replaceOnce } from './patches.ts'

/** `root` is the folder of the repository. */
export async function bundlePages(root: string): Promise<void> {
  writeFileSync(join(root, 'dist/sim/report/page-script.js'), await pageScript(root, 'sim/report/page/main.tsx'))
  const script = await pageScript(root, 'src/dashboard/main.tsx')
  const source = join(root, 'src/dashboard')
  const styles = ['page.css', 'picture/picture.css'].map((file) => readFileSync(join(source, file), 'utf8'))
  const style = styles.join('').replace(/\s*\n\s*/g, ' ')
  const template = readFileSync(join(source, 'page.html'), 'utf8')
  const styled = replaceOnce(template, '<style></style>', `<style>${style}</style>`)
  const page = replaceOnce(styled, '<script type="module"></script>', `<script type="module">${script}</script>`)
  const folder = join(root, 'dist/src/dashboard')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'page.html'), page)
  const policy = { script: hashOf(script), style: hashOf(style) }
  writeFileSync(join(folder, 'page.json'), JSON.stringify(policy))
  await bundleBrowserModules(root)
  writeFileSync(join(folder, 'text.html'), await textPage(root))
}

/** The example that the demo serves, as one file. Its editor is no dependency of the package, so the file has the licences. */
async function textPage(root: string): Promise<string> {
  const input = 'scripts/examples/text.js'
  const { output } = await build({ cwd: root, input, platform: 'browser', write: false, output: { minify: true } })
  const packages = new Set(
    output[0].moduleIds.flatMap((id) => /^.*node_modules.(@[^/\\]+.)?[^/\\]+/.exec(id)?.[0] ?? []),
  )
  const licences = [...packages].flatMap((folder) =>
    readdirSync(folder).flatMap((file) => (/^licen[cs]e/i.test(file) ? readFileSync(join(folder, file), 'utf8') : [])),
  )
  const script = `/*\n${[...new Set(licences)].join('\n')}*/\n${output[0].code}`.replaceAll('</script', '<\\/script')
  const page = readFileSync(join(root, 'scripts/examples/text.html'), 'utf8')
  return replaceOnce(page, '<script type="module" src="text.js">', `<script type="module">${script}`)
}

/** `hearsay.js` holds the client and the offline mirror. `msgpack.js` takes the class of errors from it. */
async function bundleBrowserModules(root: string): Promise<void> {
  const folder = join(root, 'dist/browser')
  const entry = "export * from '../src/client/index.browser.js'\nexport * from '../src/offline/browser/index.js'\n"
  const input = join(folder, 'entry.js')
  const output = { minify: true, comments: { legal: true } } as const
  await build({
    input,
    platform: 'browser',
    plugins: [
      { name: 'entry', resolveId: (id) => (id === input ? id : null), load: (id) => (id === input ? entry : null) },
    ],
    output: { ...output, file: join(folder, 'hearsay.js') },
  })
  writeFileSync(join(folder, 'hearsay.d.ts'), entry)
  const errors = join(root, 'dist/src/core/errors.js')
  await build({
    input: join(root, 'dist/src/client/store/msgpack-codec.js'),
    platform: 'browser',
    external: [errors],
    output: { ...output, file: join(folder, 'msgpack.js'), paths: { [errors]: './hearsay.js' } },
  })
}

/** Returns the script of a page with all that it imports, below the licence of preact. `name`: the global of its exports. */
export async function pageScript(root: string, input: string, name = 'exported'): Promise<string> {
  const { output } = await build({
    cwd: root,
    input,
    platform: 'browser',
    write: false,
    output: { format: 'iife', name, minify: true, comments: { legal: false } },
  })
  const licence = readFileSync(join(root, 'node_modules/preact/LICENSE'), 'utf8').trim()
  // Within HTML, a script ends at this text wherever it stands.
  return `/* preact: ${licence} */\n${output[0].code.trim().replaceAll('</script', '<\\/script')}`
}

function hashOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`
}
