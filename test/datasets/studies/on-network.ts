// Stores generated patients at three hospitals, and compares the custodians' rows with SQL.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  addVolunteers,
  volunteerClient,
  volunteersOf,
} from '../../../add-ons/studies/cli/volunteers.ts'
import { ACCOUNTS_AT_ONCE } from '../../../custodian-api/messages/studies.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { generatedBundle } from './generated-charts.ts'
import { EXAMPLES, TODAY } from './sources.ts'
import { sqlRows } from './sql-rows.ts'

/** Each site has `before` volunteers already. The new ones get the `others` or a generated bundle. */
export async function compareWithSql(t, net, { before, perSite, others = [] }) {
  const { directory } = net.network
  const earlier = new Set(volunteersOf(before).map(({ id }) => id))
  const added = volunteersOf(before + perSite).filter(({ id }) => !earlier.has(id))
  const files = added.map(({ id }, at) => [id, others[at] ?? generatedBundle(at, id)])
  for (const [id, text] of files)
    writeFileSync(join(directory, 'volunteers', `${id}.fhir.json`), text)
  await addVolunteers(directory, before + perSite)

  const rows = Object.fromEntries(EXAMPLES.map(({ name }) => [name, {}]))
  for (const [member, own] of Map.groupBy(added, (each) => each.member)) {
    const institution = net.institution(member)
    for (let at = 0; at < own.length; at += ACCOUNTS_AT_ONCE) {
      const some = own.slice(at, at + ACCOUNTS_AT_ONCE)
      const clients = await Promise.all(some.map((each) => volunteerClient(institution, each)))
      const accounts = clients.map((client) => client.signer().id)
      const names = new Map(accounts.map((account, i) => [toHex(account), some[i].id]))
      for (const study of EXAMPLES) {
        const asked = { study: JSON.stringify(study), request: null, since: null, until: TODAY }
        const { cohort, consenting } = await institution.door.studyRows({ ...asked, accounts })
        t.equal(consenting, some.length)
        for (const { person, row } of cohort)
          rows[study.name][names.get(toHex(person.account))] = row
      }
    }
  }
  const expected = sqlRows(files, TODAY)
  for (const { name } of EXAMPLES) {
    const count = Object.keys(expected[name]).length
    t.ok(count > 0)
    t.strictSame(rows[name], expected[name], `${name}: ${count} rows of ${files.length} patients`)
  }
  return files
}
