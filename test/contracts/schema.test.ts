// Goal: nothing that a person could be recognised by fits into a call or an event (REQUIREMENTS K4, ID2; DESIGN §5.12).
// Method: walk the shape of every schema; only fixed-size bytes, bounded integers, booleans, closed lists of words and bounded lists of these may occur.
import t from 'tap'
import type { SchemaShape } from '../../primitives/codec.ts'
import { CALLS, EVENTS } from '../../primitives/calls/index.ts'
import { builtInRegistry } from '../../contracts/index.ts'

/** Bytes of variable length that may occur, with the longest they may be and why. */
const VARIABLE_BYTES: Readonly<Record<string, { readonly max: number, readonly why: string }>> = {
  'records.register.sections[].capsule': { max: 0, why: 'the key capsule of threshold release; empty until that exists, so it carries nothing' },
  'credentials.present.proof': { max: 1280, why: 'a zero-knowledge proof, whose exact layout is checked' },
  'membership.announce.record.authorities[]': { max: 3072, why: "the DER certificate of a member's own TLS authority" },
  'credentials.open.proof': { max: 256, why: "a member's proof that it used its share, after a vote" },
}

/** Words of members about institutions, machines and rules, never about a person; each is held to a pattern without spaces. */
const MACHINE_TEXT: ReadonlySet<string> = new Set([
  ...['add.name', 'add.node.addresses[]', 'replace.node.addresses[]', 'rotateNode.addresses[]', 'parameters.policy[].purpose', 'parameters.policy[].roles[]', 'activate.contract', 'deactivate.contract']
    .flatMap((field) => [`membership.propose.change|${field}`, `membership.proposeWithTerms.change|${field}`]),
  'membership.proposeRebuild.request.replacement.node.addresses[]',
  'membership.announce.record.node', 'membership.announce.record.portal',
  'features.vote.change.settings|drugs.manufacturers[].prefixes[]',
  'features.vote.change.settings|drugs.wholesalers[].prefixes[]', 'features.vote.change.settings|drugs.pharmacies[].prefixes[]',
  ...['manufacturers', 'wholesalers', 'pharmacies'].map((role) => `features.voteOnSwitch.change.settings|drugs.${role}[].prefixes[]`),
  'policy.propose.policy.attributes[].name', 'policy.propose.policy.attributes[].values[]',
])

/** Cedar rules, the only text with spaces. The contract accepts no comments, and no strings with spaces. */
const POLICY_TEXT = 'policy.propose.policy.text'

/** Lists of more than 64 items: the slots, keys and labels of a pack's entries, the packs, records, entries or withdrawals that a call names, and the tags of a rule. */
const LONG_LISTS = /^(charts\.(registerPack|relabel)\.(slots|originals|labels\.(tags|keys|flags|indexes(\[\])?))|charts\.(withdraw|erase|eraseLinked)\.records|charts\.registerRound\.items\.(slots|tags|keys|flags|indexes(\[\])?)\[\]|charts\.reopen\.withdrawals|charts\.acceptLoss\.slots|charts\.planCompaction\.(positions|slots)|consent\.(direct|recordChoice\.parts\[\]|carryRefusal)\.terms\.rules\[\]\.(labels|filters\[\])\.tags|(access\.requestHit|search\.claim)\.handle|access\.found\.keys|access\.(requestChart|requestVolume\.request)\.selection\.keys|access\.(opened|reportOutageRead\.grant)\.packs\[\]\.slots)$/

/** The hashes of the packs and containers in a step of drug tracing. */
const DRUG_ITEMS = /^drugs\.record\.steps\[\]\.action\|\w+\.(items|serials)$/

/** Sizes of fixed bytes that may occur: hashes, ids and X25519 keys, key ids, signatures, tags. */
const FIXED_SIZES = new Map([[16, 'opaque tag'], [32, 'hash, id or key'], [33, 'key id'], [48, 'curve point'], [64, 'signature'], [96, 'BBS public key']])
const WORD = /^[A-Za-z-]{1,24}$/

function faultsIn(path: string, shape: SchemaShape): string[] {
  switch (shape.kind) {
    case 'struct': return Object.entries(shape.fields).flatMap(([name, field]) => faultsIn(`${path}.${name}`, field))
    case 'variant': return Object.entries(shape.options).flatMap(([name, option]) => faultsIn(`${path}|${name}`, option))
    case 'array': return shape.max <= 64 || LONG_LISTS.test(path) || DRUG_ITEMS.test(path) ? faultsIn(`${path}[]`, shape.of) : [`${path}: a list of up to ${shape.max} items`]
    case 'optional': return faultsIn(path, shape.of)
    case 'oneOf': return shape.values.length <= 64 && shape.values.every((value) => WORD.test(value)) ? [] : [`${path}: words that are not a closed list of codes`]
    case 'fixedBytes': return FIXED_SIZES.has(shape.length) ? [] : [`${path}: ${shape.length} bytes, a size with no meaning here`]
    case 'bytes': return VARIABLE_BYTES[path]?.max === shape.max ? [] : [`${path}: bytes of variable length`]
    case 'text': return MACHINE_TEXT.has(path) || path === POLICY_TEXT ? [] : [`${path}: text`]
    case 'u32': case 'u64': case 'i64': case 'boolean': return []
  }
}

t.test('the walk finds text, free bytes, odd sizes and open lists, so that a clean result means something', async (t) => {
  const planted: SchemaShape = { kind: 'struct', fields: {
    name: { kind: 'optional', of: { kind: 'text', max: 10 } }, note: { kind: 'array', min: 0, max: 3, of: { kind: 'bytes', max: 20 } },
    odd: { kind: 'variant', options: { a: { kind: 'fixedBytes', length: 20 } } }, words: { kind: 'oneOf', values: ['Jane Doe'] }, long: { kind: 'array', min: 0, max: 1000, of: { kind: 'u32' } },
  } }
  t.equal(faultsIn('planted', planted).length, 5)
})

t.test('no field of any call can carry personal data or free text', async (t) => {
  for (const [contract, calls] of Object.entries(CALLS)) {
    for (const [call, schema] of Object.entries(calls)) t.same(faultsIn(`${contract}.${call}`, schema.shape), [], `${contract}.${call}`)
  }
})

t.test('no field of any event can either', async (t) => {
  for (const [contract, events] of Object.entries(EVENTS)) {
    for (const [event, schema] of Object.entries(events)) t.same(faultsIn(`${contract}.${event}`, schema.shape), [], `${contract}.${event}`)
  }
})

t.test('every call of every version is in the table, with the table\'s schema, so that none escapes the walk', async (t) => {
  const contracts = builtInRegistry().contracts()
  for (const contract of contracts) {
    const table: Readonly<Record<string, unknown>> = CALLS[contract.name as keyof typeof CALLS]
    const ofAllVersions = new Set(contracts.filter(({ name }) => name === contract.name).flatMap(({ calls }) => Object.keys(calls)))
    t.same([...ofAllVersions].sort(), Object.keys(table).sort(), contract.name)
    for (const [name, call] of Object.entries(contract.calls)) t.equal(call.args, table[name], `${contract.name}.${name}`)
  }
})

t.test('no call names two patients or two relations, so none can join the views that two institutions have of one person', async (t) => {
  // Account ids are the only 32-byte values that name a party. A call may name at most one besides its sender, but for a consent's grantee,
  // who is not a patient's other self: consents are written by the patient of one relation and name whom that relation is opened to.
  const parties = new Map<string, string[]>()
  for (const [contract, calls] of Object.entries(CALLS)) {
    for (const [call, schema] of Object.entries(calls)) {
      const shape = schema.shape
      if (shape.kind === 'struct') parties.set(`${contract}.${call}`, Object.keys(shape.fields).filter((name) => ['account', 'subject', 'grantee', 'patient', 'guardian'].includes(name)))
    }
  }
  for (const [call, names] of parties) t.ok(names.length <= 1, `${call} names ${names.join(' and ') || 'nobody'}`)
})

t.test('every code of every contract says what it means', async (t) => {
  for (const contract of builtInRegistry().contracts()) {
    for (const [code, meaning] of Object.entries(contract.codes)) {
      t.match(code, /^[A-Z][A-Z_]+$/)
      t.ok(meaning.length > 20, `${contract.name} ${code}`)
    }
  }
})
