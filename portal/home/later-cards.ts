/** The parts of the patient's first screen that load after the others. */
export { EmergencyQuestion } from '../emergency/question.tsx'
export { OwnSummary } from './own-summary.tsx'
