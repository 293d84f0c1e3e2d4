/** What this add-on brings to the custodian. */
import type { AddOnParts, AddOnService } from '../../../custodian/server/add-on.ts'
import { Genomes } from './genomes.ts'

export function createService({ member, client, keys, logger, signal }: AddOnParts): AddOnService {
  const genomes = new Genomes({ member }, { client, packs: keys.packs, logger, signal })
  return {
    handlers: {
      countGenomes: (request) => genomes.count(request),
      genomeStatus: ({ subject }) => genomes.status(subject),
    },
    carriesVariants: (...question) => genomes.carries(...question),
    packKept: (pack) => genomes.packKept(pack),
    erasureApplied: (subject) => genomes.forget(subject),
  }
}
