/** What the portal needs for the choices that a patient signs on paper. */
export { needsSecondOfficer } from '../../primitives/calls/paper.ts'
export * from './choices.ts'
export * from './history.ts'
export type * from './types.ts'
