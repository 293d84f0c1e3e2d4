// Stores messages with the update rules in this process, so that a test can read every version.
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { NO_IDENTITY } from '../../../custodian-api/patients/patient-identity.ts'
import { enrolUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { serveUpdate } from '../../../institution/updates/serve.ts'
import { readEntries } from '../../../institution/charts/read-entries.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { flagsOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags, isInternal } from '../../../primitives/calls/charts/pack-labels.ts'
import { linkedFold, madeFrom } from '../../../primitives/calls/charts/record-links.ts'

/** A new account. `withDoor` gives the institution with some of its custodian's requests replaced. */
export async function openReadableChart(hospital, withDoor) {
  const { client } = hospital
  const subject = await enrolUnclaimed(hospital, NO_IDENTITY, false)
  const kept = new Map()
  const packs = { getIntact: async (pack) => kept.get(toHex(pack)) }
  const keeping =
    (method) =>
    (keys, ...rest) => {
      kept.set(toHex(keys.pack), keys)
      return hospital.door[method](keys, ...rest)
    }
  const parts = withDoor({
    update: (...asked) => serveUpdate({ ...parts, packs }, ...asked),
    keepPack: keeping('keepPack'),
    keepWrite: keeping('keepWrite'),
  })

  /** Each version's content, author, level and links, without the ids that depend on the account. */
  async function readHistory() {
    const { chart } = await getChartLog(client, subject)
    const entries = chart.entries.filter((each) => !isInternal(flagsOf(each)))
    const { signal } = new AbortController()
    const read = await Array.fromAsync(readEntries({ client, packs, signal }, entries))
    const idOf = (entry) => toHex(recordIdOf(chart, entry))
    const names = new Map(read.map(({ entry, descriptor }) => [idOf(entry), descriptor.id]))
    const nameOf = (entry) => `${names.get(idOf(entry))} version ${entry.version}`
    const versions = {}
    for (const { entry, descriptor, bytes } of read) {
      const made = madeFrom({ chart: linkedFold(chart), entry }, () => [])
      const text = String(Buffer.from(bytes)).replace(/[\da-f]{64}/g, (id) => names.get(id) ?? id)
      versions[nameOf(entry)] = {
        resource: JSON.parse(text),
        writer: descriptor.writer,
        level: decodeFlags(flagsOf(entry)).confidentiality,
        madeInto: Array.from(made, (each) => nameOf(each.entry)).sort(),
      }
    }
    return { versions, packs: new Set(entries.map(({ pack }) => pack)).size }
  }
  return { parts, subject, readHistory }
}
