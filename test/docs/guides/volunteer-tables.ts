// A script for the data folder of `stele up --volunteers 12`. It writes a table of each hospital's
// volunteers: a.csv, b.csv and c.csv.
import { writeFileSync } from 'node:fs'
import {
  openSampleInstitution,
  volunteerClient,
  volunteersOf,
} from '../../../add-ons/studies/cli/volunteers.ts'
import { toHex } from '../../../client/index.ts'

for (const [name, member] of Object.entries({ a: 1, b: 2, c: 3 })) {
  const institution = await openSampleInstitution(process.cwd(), member)
  const own = volunteersOf(12).filter((each) => each.member === member)
  const rows = await Promise.all(
    own.map(async (each) => {
      const { id } = (await volunteerClient(institution, each)).signer()
      const lineage = each.region === 'North' ? 'B.1.1' : 'B.2.1'
      return `${toHex(id)},${lineage},${each.illOn},${each.illness}\n`
    }),
  )
  writeFileSync(`${name}.csv`, `account,lineage,onset,illness\n${rows.join('')}`)
  await institution.close()
}
