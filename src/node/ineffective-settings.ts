/** Warns about valid settings that have no effect, or not the one that the operator expects. */

import { RESERVED_PREFIX } from '../core/model/key.ts'
import type { Logger } from '../core/ports.ts'
import { patternWarning } from '../diagnosis/prefix-patterns.ts'
import { NODE_SETTINGS, type NodeSettings } from './node-options.ts'

const PREFIX_SETTINGS = ['evictPrefixes', 'historyPrefixes', 'respPrefix'] as const

export function warnOfIneffectiveSettings(settings: NodeSettings, logger: Logger): void {
  for (const warning of [...prefixWarnings(settings), ...dependencyWarnings(settings)]) logger.warn({}, warning)
}

function prefixWarnings(settings: NodeSettings): readonly string[] {
  return PREFIX_SETTINGS.flatMap((name) =>
    [settings[name] ?? []].flat().flatMap((prefix) => {
      if (!prefix.startsWith(RESERVED_PREFIX)) return patternWarning(name, prefix) ?? []
      return `${name} does not apply to keys below ${RESERVED_PREFIX}, which belong to the cluster; choose another prefix`
    }),
  )
}

function dependencyWarnings(settings: NodeSettings): readonly string[] {
  const { resp, fsync, historyPrefixes } = settings
  const dependencies = [
    { name: 'respPrefix', needs: 'resp', isMet: resp !== undefined },
    { name: 'respAllow', needs: 'resp', isMet: resp !== undefined },
    { name: 'fsyncIntervalMs', needs: 'fsync: interval', isMet: fsync === 'interval' },
    { name: 'historyKeepMs', needs: 'historyPrefixes', isMet: historyPrefixes.length > 0 },
  ] as const
  return dependencies.flatMap(({ name, needs, isMet }) => {
    const isDefault = String(settings[name] ?? '') === String(NODE_SETTINGS[name]?.default ?? '')
    return isMet || isDefault ? [] : `${name} has no effect without ${needs}`
  })
}
