// The key of the tombstones must be backed up, or it is lost together with the operator key.
import { randomBytes } from 'node:crypto'
import t from 'tap'
import { keysFromSeeds } from '../../client/account.ts'
import { notesOf, toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { blocksOf, sealBlocks } from '../../custodian-api/patients/tombstone-blocks.ts'
import { CustodianKeys } from '../../custodian/stores/master-key.ts'
import { Tombstones } from '../../custodian/tombstones/tombstones.ts'
import { firstInstitutionTagKey } from '../../institution/charts/institution-tag-key.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const INSTITUTION = bytes32('institution')
const ERASED = bytes32('erased')
const identity = toIdentity({ identifiers: [{ system: 'urn:mrn', value: 'B-100' }] })
const newOperator = () => ({ id: INSTITUTION, ...keysFromSeeds(randomBytes(32), randomBytes(32)) })

t.test('an erased patient is still recognized under a new operator key', async (t) => {
  const keys = new CustodianKeys({ directory: t.testdir() }, randomBytes(32))
  await keys.start()
  t.teardown(() => keys.stop())
  const backedUp = []
  const tombstonesOf = (operator) =>
    new Tombstones({
      client: { signer: () => operator },
      keys,
      member: 1,
      backups: { changed() {}, isCurrent: () => false, backUp: (id) => backedUp.push(id) },
      mayAnswer: async () => {},
      logger: silentLogger,
      signal: new AbortController().signal,
    })
  const lost = newOperator()
  const sealed = sealBlocks(firstInstitutionTagKey(lost), ERASED, blocksOf(identity))
  const ledger = { keepers: [INSTITUTION], sealed, erasedMs: 1n }
  await keys.tombstones.add(ERASED)
  await keys.tombstones.change(ERASED, async (before) => ({ ...before, ledger }))

  await tombstonesOf(lost).background[0].pass()
  t.same(backedUp, [INSTITUTION], 'although the ledger has all of her tombstone')
  const request = { kind: 'person', value: { identity, notes: notesOf(identity) } }
  t.has(await tombstonesOf(newOperator()).answer(request), [{ account: ERASED }])
})
