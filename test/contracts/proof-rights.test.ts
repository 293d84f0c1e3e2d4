// A contract declares proof rights only for its own tables, so no contract opens another's rows.
import t from 'tap'
import { builtInRegistry } from '../../contracts/index.ts'
import { CONTRACT_NUMBERS, type ContractNamespace } from '../../contracts/runtime/keyspace.ts'

t.test('every proof right names a table of the declaring contract, once', async (t) => {
  const declaring = builtInRegistry()
    .contracts()
    .filter(({ proofRights }) => proofRights)
  t.ok(declaring.length >= 4)
  for (const { name, proofRights = [] } of declaring) {
    const ids = proofRights.map(({ table }) => table.id)
    const foreign = ids.filter((id) => id >> 8 !== CONTRACT_NUMBERS[name as ContractNamespace])
    t.strictSame(foreign, [], name)
    t.equal(new Set(ids).size, ids.length, name)
  }
})
