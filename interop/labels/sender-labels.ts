/**
 * Interprets the security labels that the sender put on a resource. To judge a label is to add the
 * confidentiality that it calls for to the `Findings`.
 */
import { asList, asObject, asText, type JsonObject } from '../fhir/json.ts'
import { SENSITIVITY_BY_LABEL } from '../fhir/sensitivity-table.ts'
import { normaliseSystem } from './code-systems.ts'
import type { LabelMapping } from './lists.ts'
import { isConfidentiality, ruleOf, type Findings, type Rule } from './verdict.ts'
import type { FindWords } from './words.ts'

/** Usual local labels, in upper case and without separators. */
const LOCAL_LABELS: readonly (readonly [RegExp, Rule])[] = [
  [
    /^(?:(?:VERY|HIGHLY|STRICTLY)(?:RESTRICTED|CONFIDENTIAL|SENSITIVE)|(?:TOP)?SECRET|SEALED)$/,
    { level: 'V' },
  ],
  [/^(?:RESTRICTED|CONFIDENTIAL|SENSITIVE|PRIVATE|VIP)$/, { level: 'R' }],
  [/^(?:NORMAL|UNRESTRICTED|PUBLIC)$/, { level: 'N' }],
  [/^42CFR(?:PART)?2$/, ruleOf('SUD')],
]

/**
 * The URLs of extensions that hold a label, such as `extension-inline-sec-label` of HL7's Data
 * Segmentation for Privacy.
 */
export const LABEL_EXTENSION = /inline-?sec|security-?label|confidentiality/i

export class SenderLabels {
  readonly #mappings: readonly LabelMapping[]
  readonly #findWords: FindWords

  constructor(mappings: readonly LabelMapping[], findWords: FindWords) {
    this.#mappings = mappings
    this.#findWords = findWords
  }

  /**
   * Judges an element that holds labels: Codings, CodeableConcepts or codes. An unknown label gives
   * R.
   */
  judge(labels: unknown, path: string, findings: Findings): void {
    for (const value of asList(labels)) {
      const label = asObject(value) ?? { code: value }
      const codings = asList(label['coding'])
      if (codings.length === 0) {
        this.#judgeOne(label, path, findings)
        continue
      }
      for (const coding of codings)
        this.#judgeOne(asObject(coding) ?? { code: coding }, path, findings)
      this.#addWords(asText(label['text']), path, findings)
    }
  }

  /**
   * Judges a coding that may not be a label, such as a tag or a category. Only a known label
   * counts.
   */
  judgeIfLabel(system: string | undefined, code: string, path: string, findings: Findings): void {
    const systemName = system === undefined ? '' : normaliseSystem(system)
    // A mapping without a system could match any clinical code, so here it holds only for tags.
    const institutionRules = this.#mappingsFor(systemName, code).filter(
      (mapping) => mapping.system !== undefined || path.endsWith('meta.tag'),
    )
    const isLabelSystem = systemName === 'act-code' || systemName === 'confidentiality'
    const isTagOrCategory = /(?:meta\.tag|category\.coding)$/.test(path)
    // A tag or category may be a local word such as `VIP`. A short one, such as `R`, is no label.
    const isLocalWord = isTagOrCategory && code.length > 2 && !systemName.startsWith('standard:')
    const builtInRule = isLabelSystem || isLocalWord ? builtInRuleOf(code) : undefined
    const rules = builtInRule === undefined ? institutionRules : [builtInRule, ...institutionRules]
    for (const rule of rules) findings.add('label', path, `${system ?? ''}|${code}`, rule)
  }

  /**
   * Applies the built-in and the institution's meanings of one label. A label with neither gives R,
   * is reported as unknown, and is searched for sensitive words.
   */
  #judgeOne(label: JsonObject, path: string, findings: Findings): void {
    const code = codeOf(label)
    if (code === undefined) return
    const system = asText(label['system'])
    const systemName = system === undefined ? '' : normaliseSystem(system)
    const value = `${system ?? ''}|${code}`
    // Labels count with any system: a mistyped URI must not open what a sender meant to close.
    const builtInRule = builtInRuleOf(code)
    const institutionRules = this.#mappingsFor(systemName, code)
    const rules = builtInRule === undefined ? institutionRules : [builtInRule, ...institutionRules]
    for (const rule of rules) findings.add('label', path, value, rule)
    // HL7's other label vocabularies give purposes of use and integrity, not sensitivity, so
    // their codes do not count as unknown.
    if (rules.length > 0 || systemName.startsWith('standard:')) return
    findings.add('label', path, value, { level: 'R' })
    findings.addUnjudged('unknown-label', path, value)
    for (const text of [code, asText(label['display'])]) this.#addWords(text, path, findings)
  }

  /** The institution's own meanings of a label. */
  #mappingsFor(system: string, code: string): LabelMapping[] {
    return this.#mappings.filter(
      (mapping) =>
        mapping.code.toUpperCase() === code.trim().toUpperCase() &&
        (mapping.system === undefined || normaliseSystem(mapping.system) === system),
    )
  }

  #addWords(text: string | undefined, path: string, findings: Findings): void {
    if (text !== undefined)
      this.#findWords(text, (term, rule) => findings.add('label', path, term, rule))
  }
}

/** A label's code as text. A label without a code is known by its text, or else by its display. */
function codeOf(label: JsonObject): string | undefined {
  const value = label['code'] ?? label['text'] ?? label['display']
  return typeof value === 'number' ? String(value) : asText(value)
}

/** The meaning of a confidentiality code, a sensitivity code or a usual local label. */
function builtInRuleOf(labelCode: string): Rule | undefined {
  const code = labelCode.toUpperCase().replace(/[\s_-]/g, '')
  if (isConfidentiality(code)) return { level: code }
  if (Object.hasOwn(SENSITIVITY_BY_LABEL, code)) return ruleOf(SENSITIVITY_BY_LABEL[code]!)
  return LOCAL_LABELS.find(([pattern]) => pattern.test(code))?.[1]
}
