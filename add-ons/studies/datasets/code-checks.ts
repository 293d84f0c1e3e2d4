/** Checks the codes of a study, and the exceptions of its code sets. */
import { codeFaults } from '../client/code-checks.ts'
import { lineageOf, studySystemUri, termOf, unpaddedIcd } from '../client/code-spelling.ts'
import type { Study, StudyCodeSet } from '../client/study-types.ts'
import { codeSystemUri } from '../../../primitives/terminology/code-systems.ts'
import { CODES_MAX, demand, isPlain } from './check-criteria.ts'
import { countsDiagnoses, listedCodes } from './criteria.ts'

export function codeWarnings(study: Study): string[] {
  const excepted = (study.codeSets ?? []).flatMap(({ except = [] }) => except)
  return codeFaults([...listedCodes(study), ...excepted])
}

/** A study that was stored without `codeRules` keeps its id when its file is requested again. */
export const isSameRequest = (stored: string, requested: string): boolean =>
  JSON.stringify(withCodeRules(JSON.parse(stored) as Study)) === requested

type Members = Omit<StudyCodeSet, 'name'>

/** Adds a file's members to those that the study file lists, which win where the two disagree. */
export function joinMembers(own: Required<Members>, loaded: Members): Members {
  const notUnder = (codes: readonly string[], others: readonly string[]): string[] => {
    const terms = new Set(others.map(termOf))
    return codes.filter((code) => !lineageOf(code).some((term) => terms.has(term)))
  }
  const codes = [...new Set([...own.codes, ...notUnder(loaded.codes, own.except)])]
  const except = [...new Set([...own.except, ...notUnder(loaded.except ?? [], own.codes)])]
  return { codes, ...(except.length > 0 && { except }) }
}

export function checkExceptions({ codeSets = [] }: Study): void {
  for (const [at, { codes, except }] of codeSets.entries()) {
    if (except === undefined) continue
    const path = `codeSets.${at}.except`
    demand(except.length <= CODES_MAX, path, `may have at most ${CODES_MAX} codes`)
    const listed = new Set(codes.map(termOf))
    for (const code of except) {
      demand(/^[^|\s]+\|\S+$/.test(code) && isPlain(code), path, 'must have the form system|code')
      demand(!listed.has(termOf(code)), path, `has ${code}, which is also among the codes`)
    }
  }
}

/** Whether a site that does not know `codeRules` would match the code to no record. */
function needsCodeRules(written: string): boolean {
  const [system = '', code = ''] = written.split('|')
  const uri = studySystemUri(system) ?? system
  const isRespelled = uri !== (codeSystemUri(system) ?? system)
  const isPadded = uri.includes('/icd-') && unpaddedIcd(code) !== code
  return isRespelled || isPadded || /\/atc\|.{1,5}$|\/ndc\|\d{9}$/.test(termOf(written))
}

/** Marks a new study, so that such a site refuses it for its unknown field and gives no wrong rows. */
export const withCodeRules = (study: Study): Study =>
  listedCodes(study).some(needsCodeRules) || countsDiagnoses(study)
    ? { ...study, codeRules: 2 }
    : study
