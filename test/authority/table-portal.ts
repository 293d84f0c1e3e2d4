// One well-formed request for each method of the portal's API. table-network.long.test.ts describes a case.
import { credentials, studies, claims, drugs, trials } from './portal/add-ons.ts'
import { office, representatives, people, feed } from './portal/office.ts'
import { openings } from './portal/openings.ts'
import { writing, healthLinks, applications, patients } from './portal/patients.ts'
import { reviewNotes } from './portal/reviews.ts'

export const PORTAL_CASES = [
  office,
  representatives,
  writing,
  people,
  patients,
  healthLinks,
  applications,
  credentials,
  studies,
  claims,
  drugs,
  feed,
  trials,
  reviewNotes,
  openings,
]
