/** Everything that the routes call. It loads on first use, with the anonymization kernel. */
export { assessRisk, decide, listOffers, pickOffer, viewOf } from './approvals.ts'
export { Coordinator } from './coordinator.ts'
export { countCohort } from './count.ts'
export { exportTables } from './earlier-tables.ts'
export { setOptOut, studiesOfPatient } from './patients.ts'
export { cancel, checkFile, ownStudies, ownStudy, prepare, start } from './requests.ts'
export { resultFiles } from './results.ts'
export { asRefusal, carryOut } from './site.ts'
