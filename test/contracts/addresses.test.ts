// Who may announce what, and for how long a record counts.
import * as fc from 'fast-check'
import t from 'tap'
import { readerOf } from '../../contracts/index.ts'
import { isMemberPortal, isOrigin } from '../../contracts/membership/announce.ts'
import { nodeCertificationBytes } from '../../primitives/genesis.ts'
import { Assembly } from '../helpers/assembly.ts'
import { bytes32, ContractWorld, signerOf } from '../helpers/contract-world.ts'

const PORTAL = 'https://my.example'
const RECORD = { v: 1, node: 'https://node.example:8545', portal: PORTAL, authorities: [] }
const announce = (world, by, record = RECORD) =>
  world.call(by, 'membership', 'announce', { record }).code
const counts = (world) => isMemberPortal(readerOf(world.state), PORTAL)
const newWorld = () =>
  Object.assign(new Assembly(4, undefined, 3), { registry: new ContractWorld().registry })

t.test('only a member announces, from protocol 3 on, and only for itself', async (t) => {
  const old = new ContractWorld(4, undefined, 2)
  old.block([old.transaction(old.institution(1), 'membership', 'announce', { record: RECORD })])
  t.notOk(counts(old))
  const world = newWorld()
  t.equal(announce(world, world.enroll(1, 'patient', 'ana')), 'CALLER_NOT_MEMBER')
  t.equal(announce(world, world.institution(2)), 'OK')
  t.equal(announce(world, world.institution(1)), 'OK', 'naming an address first blocks nobody')
  announce(world, world.institution(2), null)
  t.ok(counts(world))
  announce(world, world.institution(1), null)
  t.notOk(counts(world))
})

t.test('a malformed record is refused', async (t) => {
  const world = newWorld()
  const hosts = ['', 'a/', 'a/b', 'a:0', 'a:443', 'a:65536', 'a:080', 'a..b', '[a', 'a:1:2']
  const changes = [
    { v: 2 },
    { authorities: [Buffer.from('Jane Doe')] },
    { authorities: [new Uint8Array(0)] },
    ...hosts.flatMap((host) => [{ node: `https://${host}` }, { portal: `https://${host}` }]),
  ]
  for (const change of changes)
    t.equal(announce(world, world.institution(1), { ...RECORD, ...change }), 'ADDRESSES_INVALID')
})

t.test('no origin can widen or end a content security policy', async (t) => {
  const unit = fc.constantFrom(..."aaab1.:-[]*;, '/@?#\\\n")
  const texts = await fc.sample(fc.string({ unit, maxLength: 6 }), { seed: 1, numRuns: 20_000 })
  const taken = texts.filter((text) => isOrigin(`https://${text}`))
  t.ok(taken.length > 100)
  t.same(
    taken.filter((text) => /[\s*;,'/@?#\\]/.test(text)),
    [],
  )
})

t.test('a member announces with its new key, and its record ends when it leaves', async (t) => {
  const world = newWorld()
  const governance = signerOf('governance new')
  const signer = signerOf('operator new')
  const { transportKey, attestationKey } = world.genesis.members[3].nodes[0]
  const node = nodeCertificationBytes({ member: 4, node: 4, transportKey, attestationKey })
  const keys = { governanceKey: governance.publicKey, operatorKey: signer.publicKey }
  const value = { member: 4, ...keys, operatorSealKey: bytes32('seal new') }
  world.agree({ kind: 'rotateMember', value: { ...value, certification: governance.sign(node) } })
  world.activate()
  t.throws(() => announce(world, world.institution(4)), /SIGNER_NOT_ACTIVE/)
  announce(world, { ...world.institution(4), signer })
  t.ok(counts(world))
  world.agree({ kind: 'remove', value: { member: 4 } })
  world.activate()
  t.notOk(counts(world))
})
