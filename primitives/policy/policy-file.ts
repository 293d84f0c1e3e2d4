/**
 * Policy files: Cedar rules, with Stele's settings in comments that start with `stele:`, so that
 * other Cedar tools read the same file. All other comments stay off the ledger.
 */
import { SteleError } from '../error.ts'
import { IMPLICIT_POLICIES, POLICY_LIMITS } from './policy.ts'
import type { ConsortiumPolicy, DeclaredAttribute, ImplicitPolicy } from './policy.ts'
import { lineAt, splitRules } from './policy-rules.ts'
import type { PolicyProblem, PolicyRule } from './policy-rules.ts'
import { declarationFault } from './policy-schema.ts'

/** With comments. */
export const POLICY_FILE_BYTES_MAX = 1024 * 1024

export interface PolicyFile {
  readonly policy: ConsortiumPolicy
  readonly rules: readonly PolicyRule[]
  /** The line in the file of an offset in `policy.text`. */
  lineOf(offset: number): number
}

interface Settings {
  implicit?: ImplicitPolicy
  readonly attributes: DeclaredAttribute[]
}

const PROBLEMS_SHOWN = 20

export function describeProblem({ line, rule, message }: PolicyProblem): string {
  return `line ${line}${rule === null ? '' : `, rule ${rule}`}: ${message}`
}

/** `POLICY_INVALID`. Its details name the first problem, and its message lists them. */
export function invalidPolicy(problems: readonly PolicyProblem[]): SteleError {
  const lines = problems.slice(0, PROBLEMS_SHOWN).map(describeProblem)
  if (problems.length > lines.length) lines.push(`and ${problems.length - lines.length} more`)
  const { line, rule } = problems[0]!
  return new SteleError({
    code: 'POLICY_INVALID',
    message: ['the policy is not valid', ...lines].join('\n  '),
    details: { line, ...(rule !== null && { rule }) },
  })
}

/**
 * Reads the settings, removes the comments and applies the limits. It does not use the Cedar engine,
 * so it finds neither all syntax errors nor type errors. Throws `POLICY_INVALID`.
 */
export function parsePolicyFile(source: string): PolicyFile {
  const refuse = (line: number, message: string): SteleError =>
    invalidPolicy([{ line, rule: null, message }])
  if (source.length > POLICY_FILE_BYTES_MAX) {
    throw refuse(1, `the file has more than ${POLICY_FILE_BYTES_MAX} characters`)
  }
  const settings: Settings = { attributes: [] }
  const kept: { readonly code: string; readonly line: number }[] = []
  for (const [i, whole] of source.split(/\r\n?|\n/).entries()) {
    const spaced = whole.replaceAll(/\s/g, ' ')
    const start = spaced.includes('//') ? spaced.indexOf('//') : spaced.length
    const setting = /^\/+ *stele *:(.*)$/i.exec(spaced.slice(start))?.[1]
    const fault = setting === undefined ? undefined : readSetting(setting.trim(), settings)
    if (fault !== undefined) throw refuse(i + 1, fault)
    const code = spaced.slice(0, start).trimEnd()
    const isGap = spaced.trim() === '' && (kept.at(-1)?.code ?? '') !== ''
    if (code !== '' || isGap) kept.push({ code, line: i + 1 })
  }
  if (kept.at(-1)?.code === '') kept.pop()
  const text = kept.map(({ code }) => `${code}\n`).join('')
  const fileLine = (line: number): number => kept[line - 1]?.line ?? 1
  const lineOf = (offset: number): number => fileLine(lineAt(text, offset))

  const split = splitRules(text)
  if ('problem' in split) {
    throw invalidPolicy([{ ...split.problem, line: fileLine(split.problem.line) }])
  }
  const { characters } = POLICY_LIMITS
  if (text.length > characters) {
    const rule = split.rules.findLast(({ at }) => at <= characters)?.id ?? null
    const message = `the rules have more than ${characters} characters`
    throw invalidPolicy([{ line: lineOf(characters), rule, message }])
  }
  const { implicit = 'deny', attributes } = settings
  return { policy: { text, implicit, attributes }, rules: split.rules, lineOf }
}

/** Adds one setting, or says what is wrong with it. */
function readSetting(setting: string, settings: Settings): string | undefined {
  const [keyword, ...words] = setting.split(/ +/)
  if (keyword === 'implicit') {
    const implicit = IMPLICIT_POLICIES.find((each) => each === words.join(' '))
    if (implicit === undefined) return `stele:implicit is one of ${IMPLICIT_POLICIES.join(', ')}`
    if (settings.implicit !== undefined) return 'stele:implicit is given twice'
    settings.implicit = implicit
    return undefined
  }
  if (keyword !== 'attribute') return 'a setting is stele:implicit or stele:attribute'
  const [name, list, ...rest] = words.join(' ').split('=')
  if (list === undefined || rest.length > 0) return 'write stele:attribute NAME = VALUE, VALUE'
  const declared = { name: name!.trim(), values: list.split(',').map((value) => value.trim()) }
  const fault = declarationFault(declared, settings.attributes)
  settings.attributes.push(declared)
  return fault
}

/** The file that `parsePolicyFile` reads as this policy. */
export function formatPolicyFile({ text, implicit, attributes }: ConsortiumPolicy): string {
  const declarations = attributes.map(
    ({ name, values }) => `// stele:attribute ${name} = ${values.join(', ')}\n`,
  )
  return `// stele:implicit ${implicit}\n${declarations.join('')}\n${text}`
}
