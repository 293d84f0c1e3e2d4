/** What this add-on brings to the custodian. Its code is loaded at the first request. */
import type { AddOnParts, AddOnService } from '../../../custodian/server/add-on.ts'

export function createService({ client, keys }: AddOnParts): AddOnService {
  return {
    handlers: {
      async readFact(request) {
        const { readFact } = await import('./read-fact.ts')
        return readFact({ client, packs: keys.packs }, request)
      },
      async readTestFact({ subject, test, day }) {
        const { readFact } = await import('./read-fact.ts')
        const topic = { kind: 'result', value: test } as const
        return readFact({ client, packs: keys.packs }, { subject, topic, day })
      },
    },
  }
}
