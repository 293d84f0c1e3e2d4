import t from 'tap'
import { ContentSpool } from '../../cli/commands/chart/content-spool.ts'
import { chartBundle } from '../../client/charts/bundle.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'

t.test('a chart beyond the memory limit gives the same Bundle', async (t) => {
  const texts = ['{"resourceType":"Patient","id":"a"}', 'a scan', '', '{"resourceType":"Flag"}']
  const resources = texts.map((text, n) => ({
    subject: new Uint8Array(32),
    record: new Uint8Array(32).fill(n),
    version: 1,
    section: 1,
    source: { member: 1, name: 'City Hospital' },
    descriptor: { codes: [] },
    bytes: utf8Bytes(text),
  }))
  const expected = chartBundle({ resources })
  const spool = new ContentSpool(40)
  t.teardown(() => spool.close())
  const kept = resources.map((each) => spool.keep(each))
  for (const { bytes } of resources.slice(1)) bytes.fill(0)
  t.same(chartBundle({ resources: kept }), expected)
})
