// Goal: the warning of a doubled import confirms a record's content only to a client that may read it.
import t from 'tap'
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { webRandom } from '../../../client/platform.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { checkDoubled } from '../../../gateway/fhir/write/check/doubled.ts'
import { readStoredChart } from '../../../institution/charts/stored-chart.ts'
import { entryMakerOf } from '../../../institution/writes/pack-import.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { chartHead } from '../../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { LABEL_KINDS } from '../../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../../primitives/codec.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'

const fresh = () => webRandom.bytes(32)

function diagnosis(id: string, more = {}) {
  const code = { coding: [{ system: 'http://snomed.info/sct', code: '84757009' }] }
  const resource = { resourceType: 'Condition', id, code, recordedDate: '2024-03-01', ...more }
  const bundle = { resourceType: 'Bundle', entry: [{ resource }] }
  return readBundle(utf8Bytes(JSON.stringify(bundle)))[0]
}

/** A chart that has this resource from a file, as an import by the gateway sees it. */
async function chartWith(resource) {
  const subject = fresh()
  const self = fresh()
  const tags = createTagDictionary(fresh())
  const head = toHex(encode(chartHead, { revision: 1, bytes: 0, pending: null, erased: false }))
  const rows = []
  const client = {
    signer: () => ({ id: self }),
    nowMs: () => 0,
    callSigned: async (_method, { from }) => ({ head, rows: rows.slice(from), originals: 0 }),
  }
  const parts = { client, custodian: { packNotes: async () => [] }, member: 1 }
  const scopeOf = (value) => ({ subject, tags, source: { system: 'urn:test', value } })
  const entry = entryMakerOf(parts, scopeOf('file')).entryOf(resource, () => undefined)
  const labels = packLabelsOf([{ ...entry, record: fresh() }], LABEL_KINDS, webRandom)
  const ids = { pack: fresh(), root: fresh(), import: webRandom.bytes(16) }
  const change = { kind: 'pack', value: { ...ids, slots: [0], labels, originals: [] } }
  rows.push(toHex(encode(chartRow, { transaction: fresh(), height: 1n, timeMs: 0n, change })))
  return { stored: await readStoredChart(parts, subject), scope: scopeOf('client') }
}

t.test('content is compared only for a client with the scope and with read-back', async (t) => {
  const identifier = [{ system: 'urn:oid:2.999', value: '7' }]
  for (const [scope, readBack, confirmsContent] of [
    ['system/*.cruds', true, true],
    ['system/*.cruds', false, false],
    ['system/*.cu', true, false],
  ]) {
    const caller = {
      scopes: new Scopes(scope),
      grant: { profile: { readBack } },
      details: { who: 'Importer' },
      client: { signer: () => ({ id: fresh() }) },
    }
    const warns = async (stored, guess): Promise<boolean> => {
      const target = { chart: await chartWith(stored), placed: { write: {} } }
      const request = { caller, options: { isImport: true } }
      return (
        checkDoubled(request, [{ target, resource: { ...guess, name: 'Condition/b' } }]).length > 0
      )
    }
    t.equal(await warns(diagnosis('a'), diagnosis('b')), confirmsContent, `${scope} ${readBack}`)
    t.ok(await warns(diagnosis('a', { identifier }), diagnosis('b', { identifier })))
  }
})
