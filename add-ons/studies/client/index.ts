/** What studies add to the entry `stele/portal`. */
export * from './studies.ts'
export { codeFaults } from './code-checks.ts'
export { readCodeSet } from './code-set.ts'
export { readStudyTable, type ReleasedTable } from './released-table.ts'
export type * from './model-types.ts'
export type * from './study-types.ts'
