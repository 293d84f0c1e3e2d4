// The OpenRPC document describes every contract call, and a sender learns which argument is wrong.
// test/helpers/worlds/documented-outcomes.ts compares its events and codes with real receipts.
import * as fc from 'fast-check'
import { Packr } from 'msgpackr'
import t from 'tap'
import { Check } from 'typebox/value'
import { builtInRegistry } from '../../contracts/index.ts'
import { findArgsFault } from '../../node/api/args-fault.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { CALLS, EVENTS } from '../../primitives/calls/index.ts'
import { decode, toJson } from '../../primitives/codec.ts'
import examples from '../../rpc/calls/examples.json' with { type: 'json' }
import { SUMMARIES } from '../../rpc/calls/summaries.ts'
import { methodList } from '../../rpc/methods/index.ts'
import { openRpcDocument } from '../../rpc/open-rpc.ts'
import { pascalCase } from '../../rpc/schema-titles.ts'
import { undocumented } from '../helpers/worlds/documented-outcomes.ts'

const document = JSON.parse(JSON.stringify(openRpcDocument(methodList, '0')))
const { contracts } = document['x-contracts']
const calls = Object.entries(CALLS).flatMap(([contract, schemas]) =>
  Object.entries(schemas).map(([call, schema]) => ({
    contract,
    call,
    schema,
    name: `${contract}.${call}`,
    ...contracts[contract]?.calls[call],
  })),
)
const failing = (holds) => calls.filter((each) => !holds(each)).map(({ name }) => name)
const exampleOf = ({ schema, example }) => decode(schema, fromHex(example.bytes))
const packr = new Packr({ useRecords: false, variableMapSize: true })
const faultOf = ({ contract, call }, value) =>
  findArgsFault({ contract, call, args: new Uint8Array(packr.pack(value)) })

t.test('every call has a summary, callers, explained arguments and an example', async (t) => {
  const names = calls.map(({ name }) => name).sort()
  t.same(Object.keys(SUMMARIES).sort(), names, 'rpc/calls/summaries.ts')
  t.same(Object.keys(examples).sort(), names, 'rpc/calls/examples.json')
  t.same(
    failing(({ callers }) => callers?.length > 0),
    [],
  )
  t.same(
    failing(
      ({ args, example }) =>
        Check(args, example.args) && !Check(args, { ...example.args, other: 1 }),
    ),
    [],
  )
  t.same(
    Object.fromEntries(calls.map((each) => [each.name, toJson(each.schema, exampleOf(each))])),
    examples,
    'the bytes are those of the examples',
  )
  const unexplained = calls.flatMap(({ name, args, summary }) =>
    Object.keys(args.properties)
      .filter((field) => !args.properties[field].description && !summary.includes(`\`${field}\``))
      .map((field) => `${name} ${field}`),
  )
  t.same(unexplained, [], 'the summary or rpc/calls/meanings.ts explains each argument')
})

t.test('the schemas, events and codes are those of the contracts', async (t) => {
  const versions = builtInRegistry().contracts()
  const otherSchemas = versions.flatMap(({ name, calls }) =>
    Object.keys(calls).filter((call) => calls[call].args !== CALLS[name][call]),
  )
  t.same(otherSchemas, [], 'every version decodes a call by the documented schema')
  for (const [name, events] of Object.entries(EVENTS))
    t.same(Object.keys(contracts[name].events).sort(), Object.keys(events).sort(), name)
  const listed = new Set(calls.flatMap(({ codes }) => codes))
  t.same(
    versions.flatMap(({ codes }) => Object.keys(codes)).filter((code) => !listed.has(code)),
    [],
    'each code belongs to a call',
  )
  t.same(undocumented('consent.grant', 'GRANTEE_CHANGED', ['granted', 'amended']), [
    'GRANTEE_CHANGED',
    'amended',
  ])
})

t.test('every schema of a method has a title, and a title means one schema', async (t) => {
  const byTitle = new Map()
  const faults = new Set()
  function visit(schema) {
    const { title = '', anyOf = [], items = [], properties = {} } = schema
    const text = JSON.stringify(schema)
    if (!/^[A-Z][A-Za-z0-9]{1,79}$/.test(title) || (byTitle.get(title) ?? text) !== text)
      faults.add(title)
    byTitle.set(title, text)
    for (const inner of [anyOf, items, Object.values(properties)].flat()) visit(inner)
  }
  for (const { params, result } of document.methods)
    for (const { schema } of [...params, result]) visit(schema)
  t.same([...faults], [])
  t.equal(
    document.methods.find(({ name }) => name === 'tx_send').result.schema.title,
    'RpcTxStatus',
  )
  const methodTypes = document.methods.map(({ name }) => pascalCase(name))
  t.same(
    methodTypes.filter((name) => byTitle.has(name)),
    [],
    'generators name a type after each method',
  )
})

/** Copies of a value with one part replaced, each with that part's path. */
function* replacements(value, by, path = 'args') {
  yield [path, by]
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return
  const isList = Array.isArray(value)
  for (const [key, inner] of Object.entries(value))
    for (const [place, changed] of replacements(
      inner,
      by,
      isList ? `${path}[${key}]` : `${path}.${key}`,
    ))
      yield [place, isList ? value.with(Number(key), changed) : { ...value, [key]: changed }]
}

t.test('a wrong value at any place of any example is named by its path', async (t) => {
  t.same(
    failing((each) => faultOf(each, exampleOf(each)) === undefined),
    [],
  )
  t.same(
    failing((each) =>
      replacements(exampleOf(each), 0.5).every(
        ([path, value]) => faultOf(each, value)?.path === path,
      ),
    ),
    [],
  )
  t.same(
    failing((each) =>
      replacements(exampleOf(each), 'Lima').every(
        ([, value]) => !/Lima/.test(JSON.stringify(faultOf(each, value))),
      ),
    ),
    [],
    'no value is repeated',
  )
})

t.test('the usual mistakes are explained', async (t) => {
  const grant = calls.find(({ name }) => name === 'consent.grant')
  const good = exampleOf(grant)
  const { until, ...withoutUntil } = good
  const cases = [
    [{ ...good, seq: 1 }, 'args.seq', /nine bytes/],
    [{ until, ...good }, 'args.actions', /out of order/],
    [withoutUntil, 'args.until', /is missing;/],
    [{ ...good, grantee: { member: 2 } }, 'args.grantee.member', /unknown.*kind, value/],
    [
      { ...good, grantee: { kind: 'account', value: 'ab'.repeat(32) } },
      'args.grantee.value',
      /32 bytes/,
    ],
    [{ ...good, purposes: [] }, 'args.purposes', /1 to 16 items/],
    [{ ...good, 'Ana Lima': 1 }, 'args', /must be a map/],
  ]
  for (const [value, path, rule] of cases) {
    t.equal(faultOf(grant, value).path, path)
    t.match(faultOf(grant, value).rule, rule)
  }
  t.match(findArgsFault({ ...grant, args: fromHex(`${grant.example.bytes}00`) }), {
    rule: /no bytes after/,
  })
  t.match(
    faultOf({ contract: 'identity', call: 'enrollUnclaimed' }, { sealKey: new Uint8Array(32) }),
    { path: 'args.sealKey', rule: /small order/ },
  )
  t.equal(faultOf({ contract: 'consent', call: 'constructor' }, {}), undefined)
})

t.test('cut bytes get a fault, and altered ones never throw', async (t) => {
  const property = fc.property(
    fc.constantFrom(...calls),
    fc.nat(),
    fc.nat(255),
    (each, place, byte) => {
      const bytes = fromHex(each.example.bytes)
      const at = place % bytes.length
      const altered = findArgsFault({ ...each, args: bytes.with(at, byte) })
      const cut = findArgsFault({ ...each, args: bytes.slice(0, at) })
      return (
        cut.path.startsWith('args') && (altered === undefined || altered.path.startsWith('args'))
      )
    },
  )
  await t.resolves(fc.assert(property, { seed: 83, numRuns: 1000 }))
})
