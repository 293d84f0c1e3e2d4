// A failed flush is a warning, because the records are stored all the same.
import { join } from 'node:path'
import t from 'tap'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { awaitIndex, flushIndex } from '../../institution/ingest/flush-index.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { NO_INDEX } from '../helpers/networks/without-ledger.ts'

const after = (status) => flushIndex({ index: async () => ({ ...NO_INDEX, ...status }) })

t.test('a custodian that is down gives a warning that names the cause', async (t) => {
  const door = new CustodianDoorClient({ socket: join(shortFolder(t), 's') })
  t.teardown(() => door.close())
  t.match(await flushIndex(door), [/not searchable yet \(CUSTODIAN_UNREACHABLE\)/])
})

t.test('it warns of failures and unreadable records, but not before the upgrade', async (t) => {
  t.match(await after({ failure: 'CLIENT_HOLDERS_TOO_FEW' }), [/CLIENT_HOLDERS_TOO_FEW/])
  t.match(await after({ unreadable: 2 }), [/^2 records cannot be searched/])
  t.same(await after({ failure: 'UPGRADE_VOTE_MISSING' }), [])
  t.same(await after({}), [])
})

t.test('a search is told when the index may lack a write', async (t) => {
  const given = (failure) => awaitIndex({ index: async () => ({ ...NO_INDEX, failure }) })
  t.same([await given(null), await given('CUSTODIAN_INDEX_PENDING')], [true, false])
})
