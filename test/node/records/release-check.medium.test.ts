// Goal: the quorum check refuses what a custodian must not release, and no single member decides it (DESIGN §5.13).
// Method: the real check over a chain in memory; the other members are played by the test, with real signatures, and lie where they can.
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { ROLES } from '../../../primitives/calls/index.ts'
import type { SignedHeadContent } from '../../../primitives/signed-head.ts'
import { bytes32, sectionOf, tagOf } from '../../helpers/contract-world.ts'
import type { Actor } from '../../helpers/contract-world.ts'
import { ReleaseScene } from '../../helpers/release-scene.ts'

// The cases share no nodes and mostly wait, so they run side by side.
t.jobs = 4

const record = bytes32('record')

t.test('whoever may write for a patient cannot open, under labels of its own, what the patient\'s institution was about to register', async (t) => {
  const scene = new ReleaseScene()
  const [patient, reader, writer] = [scene.enroll(1, 'patient', 'patient'), scene.enroll(2, 'clinician', 'reader'), scene.institution(2)]
  scene.certify(2, reader.account, 'role', ROLES.physician)
  scene.call(patient, 'consent', 'grant', { seq: 1n, grantee: { kind: 'member', value: 2 }, from: 0n, until: scene.timeMs + 86_400_000n, requires: [], classes: [], confidentialityMax: 'N', purposes: ['TREAT'], actions: ['read', 'append'] })
  const register = (by: Actor, version: number): string => {
    const provenance = { activity: version === 1 ? 'create' : 'append', author: tagOf('author'), source: tagOf('source'), recordedAt: scene.timeMs } as const
    return scene.call(by, 'records', 'register', scene.registration(patient.account, record, [sectionOf(`${version}`)], { version, custodians: [1], provenance })).code
  }
  t.same([register(scene.institution(1), 1), register(writer, 2)], ['OK', 'OK'], 'the keys of version 2, which is to be closed, wait at custodian 1')
  const [first, second] = [1, 2].map((version) => scene.ask(reader, patient.account, record, version)) as [Uint8Array, Uint8Array]
  t.equal(await scene.code(first, 1), 'OK')
  t.equal(await scene.code(second, 1), 'RELEASE_OTHER_REGISTRAR')
  t.equal(await scene.code(second, 2), 'OK', 'its registrar may give what it keeps itself')
})

/** A final permit of a patient over the own record. */
function sceneWithPermit(members: number): { readonly scene: ReleaseScene; readonly permit: Uint8Array } {
  const scene = new ReleaseScene(members)
  const patient = scene.enroll(1, 'patient', 'patient')
  scene.call(scene.institution(1), 'records', 'register', scene.registration(patient.account, record, [sectionOf('0')]))
  return { scene, permit: scene.ask(patient, patient.account, record) }
}

const LIES = { 'a height that nobody has': () => ({ height: 1n << 60n }), 'a block that nobody has': (scene) => ({ height: scene.height + 1n, block: bytes32('mine') }) } as const satisfies Record<string, (scene: ReleaseScene) => Partial<SignedHeadContent>>

for (const [what, lie] of Object.entries(LIES)) {
  t.test(`a member that signs ${what} counts as one that is silent`, async (t) => {
    const { scene, permit } = sceneWithPermit(4)
    for (const word of [lie(scene), 'silent'] as const) {
      scene.words.set(4, word)
      t.equal(await Promise.race([scene.code(permit), nextTurn('waited')]), 'OK', 'the check waits for no timer')
    }
    scene.words.set(4, lie(scene))
    scene.words.set(3, null)
    t.match(await scene.code(permit), /^RELEASE_(?:TOO_FEW_HEADS|HEAD_NOT_REACHED)$/, 'with a second one away the custodian waits, and does not give the permit up')
  })
}

t.test('a member whose clock is far ahead ends no permit, and its head counts', async (t) => {
  const { scene, permit } = sceneWithPermit(4)
  scene.words.set(4, { timeMs: BigInt(scene.nowMs + 301_000) }).set(3, null)
  t.equal(await scene.code(permit), 'OK')
})

t.test('a clock may be as far ahead as that of a block, and a permit ends by the latest', async (t) => {
  const { scene, permit } = sceneWithPermit(4)
  scene.nowMs += 300_000 - 400
  t.equal(await scene.code(permit), 'OK')
  scene.words.set(2, { timeMs: BigInt(scene.nowMs + 500) })
  t.equal(await scene.code(permit), 'PERMIT_ENDED')
})

t.test('no key leaves while this node lacks a block that may hold the revocation', async (t) => {
  const { scene, permit } = sceneWithPermit(5)
  scene.words.set(5, null)
  const newer = { height: scene.height + 1n, block: bytes32('with the revocation') }
  scene.words.set(2, newer)
  t.equal(await scene.code(permit), 'RELEASE_HEAD_NOT_REACHED')
  // This node and member 2 follow a leader of the past, whose blocks are more than those that the others have committed since.
  scene.words.delete(2)
  scene.words.set(3, newer).set(4, newer)
  for (let block = 0; block < 2; block++) scene.block([])
  scene.uncommitted = 2
  t.equal(await scene.code(permit), 'RELEASE_HEAD_NOT_REACHED', 'the highest head is not the newest state')
  scene.uncommitted = 0
  t.equal(await scene.code(permit), 'OK', 'what is committed here is what is committed there')
})

t.test('a head counts that is committed here and not flushed yet, as most are while blocks keep coming', async (t) => {
  const { scene, permit } = sceneWithPermit(4)
  for (let block = 0; block < 3; block++) scene.block([])
  scene.unflushed = 3
  for (const node of [2, 3, 4]) scene.words.set(node, { height: scene.height - 1n, block: bytes32(`block ${scene.height - 1n}`) })
  t.equal(await scene.code(permit), 'OK')
})
