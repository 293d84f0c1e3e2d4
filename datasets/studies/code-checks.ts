/** Finds the codes of a study that cannot exist. */
import { codeFaults } from '../../client/studies/code-checks.ts'
import type { Study } from '../../client/studies/study-types.ts'
import { listedCodes } from './criteria.ts'

export const codeWarnings = (study: Study): string[] => codeFaults(listedCodes(study))
