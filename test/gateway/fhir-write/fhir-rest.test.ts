// JSON Patch, the choice of a format, and the store of resources that are in no chart.
import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { Aliases } from '../../../gateway/fhir/aliases.ts'
import { requireJson } from '../../../gateway/fhir/http.ts'
import { parseFhirJson } from '../../../gateway/fhir/json.ts'
import { Unfiled, UNFILED_LIMITS } from '../../../gateway/fhir/unfiled.ts'
import { patched } from '../../../gateway/fhir/write/parse/json-patch.ts'
import { expireValues } from '../../helpers/time/sweeps.ts'

const TEXT = '{"a":[1.50,2],"s":"text","o":{"d":0.10}}'
const apply = (patch) =>
  patched(
    parseFhirJson(Buffer.from(TEXT)),
    Buffer.from(typeof patch === 'string' ? patch : JSON.stringify(patch)),
  ).toString()

t.test('each operation keeps the text of decimals', async (t) => {
  const patch = `[{"op":"test","path":"/a/0","value":1.5},{"op":"add","path":"/a/1","value":3.00},
    {"op":"copy","from":"/o","path":"/n/-"},{"op":"replace","path":"/o/d","value":7.0},
    {"op":"move","from":"/a/0","path":"/a/-"},{"op":"remove","path":"/s"}]`
  t.equal(apply(patch), '{"a":[3.00,2,1.50],"o":{"d":7.0},"n":[{"d":0.10}]}')
  t.notMatch(apply([1, 0].map((at) => ({ op: 'remove', path: `/a/${at}` }))), '"a"')
})

t.test('a bad patch is refused', async (t) => {
  for (const [status, op, path, from] of [
    [400, 'add', '/__proto__/x'],
    [400, 'copy', '/x', '/constructor/prototype'],
    [400, 'add', 'a'],
    [400, 'merge', '/a'],
    [422, 'test', '/s'],
    [422, 'replace', '/a/length'],
    [422, 'replace', '/a/0/rawJSON'],
    [422, 'add', '/s/x'],
    [422, 'add', '/a/3'],
    [422, 'move', '/o/x', '/o'],
  ])
    t.throws(() => apply([{ op, path, from, value: 9 }]), { status }, `${op} ${path}`)
  const large = { op: 'add', path: '/s', value: 'x'.repeat(2 ** 24) }
  const doubling = Array.from({ length: 30 }, () => ({ op: 'copy', from: '', path: '/a/-' }))
  t.throws(() => apply([large, ...doubling]), { status: 413 })
})

t.test('any patch gives a result or a refusal', async (t) => {
  const step = fc.constantFrom('/a', '/o', '/s', '/d', '/0', '/-', '/', '/length', '/__proto__')
  const path = fc.array(step, { maxLength: 3 }).map((steps) => steps.join(''))
  const op = fc.constantFrom('add', 'remove', 'replace', 'move', 'copy', 'test')
  const patches = fc.array(
    fc.record({ op, path, from: path, value: fc.jsonValue({ maxDepth: 1 }) }),
    { maxLength: 3 },
  )
  const isAnswered = (patch) => {
    try {
      return !apply(patch).includes('rawJSON')
    } catch (error) {
      return error.status === 400 || error.status === 422
    }
  }
  await t.resolves(fc.assert(fc.property(patches, isAnswered), { seed: 1, numRuns: 2000 }))
})

t.test('only a request that takes no JSON gets 406', async (t) => {
  const XML = 'application/fhir+xml'
  for (const [status, path, accept, _format] of [
    [406, 'metadata', XML],
    [406, 'Patient', `${XML}, application/fhir+json;q=0`],
    [406, 'Binary/1', '*/*', 'xml'],
    [406, 'Binary/1', XML],
    [200, 'Binary/1', 'text/xml'],
    [200, 'Patient', XML, 'json'],
    [200, 'Patient', `${XML};q=1.0, application/fhir+json;q=0.9`],
    [200, 'Patient'],
  ]) {
    const asked = requireJson({ url: `/fhir/${path}`, headers: { accept }, query: { _format } })
    t.equal(
      await asked.then(
        () => 200,
        (error) => error.status,
      ),
      status,
      `${path} ${accept}`,
    )
  }
})

t.test('uploads are private and expire, and chosen ids are kept apart', async (t) => {
  const config = { dataDir: t.testdir(), file: String }
  const institution = { client: { signer: () => ({ id: new Uint8Array(32) }) } }
  const context = new GatewayContext(config, { masterKey: randomBytes(32), institution })
  context.service(Aliases).spaceOf = ({ grant }) => grant.profile.id
  const [a, b] = ['a', 'b'].map((id) => ({ grant: { profile: { id }, scope: 'system/*.rs' } }))
  const first = new Unfiled(context)
  const text = '{"maker":{"reference":"Organization/1"}}'
  const references = { 'Organization/1': 'Organization/global' }
  const common = { space: 'a', version: 1, timeMs: 0, size: 9, text, references }
  const upload = { ...common, type: 'Binary', id: 'file', owner: 'a' }
  const id = first.idFor(a, 'Medication', '1')
  await first.put(upload)
  await first.put({ ...common, type: 'Medication', id, alias: '1' })

  const unfiled = new Unfiled(context)
  t.ok((await unfiled.serve(a, await unfiled.find(a, 'Binary', 'file'))).json.maker)
  t.notOk(await unfiled.find(b, 'Binary', 'file'))
  t.notOk(await unfiled.list(a, 'Binary'))
  t.notOk(await unfiled.find(b, 'Medication', '1'))
  const large = { ...upload, id: 'large', size: UNFILED_LIMITS.weight - 5000 }
  await t.rejects(unfiled.requireRoom([large]), { status: 413 })
  await t.resolves(unfiled.requireRoom([{ ...large, owner: 'b' }]))
  await expireValues(context)
  t.notOk(await new Unfiled(context).find(a, 'Binary', 'file'))
  const seenBy = async (caller) => (await unfiled.list(caller, 'Medication'))[0].json
  t.same(await seenBy(a), { id: '1', maker: { reference: 'Organization/1' } })
  t.same(await seenBy(b), { id, maker: { reference: 'Organization/global' } })
})
