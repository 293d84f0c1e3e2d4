/** Interprets the security labels that the sender put on a resource. */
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

  /** Judges an element that holds labels: Codings, CodeableConcepts or codes. An unknown label gives R. */
  judge(labels: unknown, path: string, findings: Findings): void {
    for (const value of asList(labels)) {
      const label = asObject(value) ?? { code: value }
      if (asList(label['coding']).length > 0) {
        for (const coding of asList(label['coding']))
          this.#judgeOne(asObject(coding) ?? { code: coding }, path, findings)
        this.#addWords(asText(label['text']), path, findings)
      } else this.#judgeOne(label, path, findings)
    }
  }

  /** Judges a coding that may not be a label, such as a tag or a category. Only a known label counts. */
  judgeIfLabel(system: string | undefined, code: string, path: string, findings: Findings): void {
    const name = system === undefined ? '' : normaliseSystem(system)
    const rules = this.#mapped(name, code).filter(
      (mapping) => mapping.system !== undefined || path.endsWith('meta.tag'),
    )
    const standard = name === 'act-code' || name === 'confidentiality'
    const isWord =
      code.length > 2 &&
      /(?:meta\.tag|category\.coding)$/.test(path) &&
      !name.startsWith('standard:')
    const known = standard || isWord ? knownLabel(code) : undefined
    for (const rule of known ? [known, ...rules] : rules)
      findings.add('label', path, `${system ?? ''}|${code}`, rule)
  }

  #judgeOne(label: JsonObject, path: string, findings: Findings): void {
    const written = label['code'] ?? label['text'] ?? label['display']
    const code = typeof written === 'number' ? String(written) : asText(written)
    if (code === undefined) return
    const system = asText(label['system'])
    const name = system === undefined ? '' : normaliseSystem(system)
    const value = `${system ?? ''}|${code}`
    // Labels count with any system: a mistyped URI must not open what a sender meant to close.
    const known = knownLabel(code)
    const mapped = this.#mapped(name, code)
    for (const rule of known ? [known, ...mapped] : mapped) findings.add('label', path, value, rule)
    // HL7's other label vocabularies give purposes of use and integrity, not sensitivity.
    if (known || mapped.length > 0 || name.startsWith('standard:')) return
    findings.add('label', path, value, { level: 'R' })
    findings.addUnjudged('unknown-label', path, value)
    for (const text of [code, asText(label['display'])]) this.#addWords(text, path, findings)
  }

  #mapped(system: string, code: string): LabelMapping[] {
    return this.#mappings.filter(
      (mapping) =>
        mapping.code.toUpperCase() === code.trim().toUpperCase() &&
        (mapping.system === undefined || normaliseSystem(mapping.system) === system),
    )
  }

  #addWords(text: string | undefined, path: string, findings: Findings): void {
    if (text !== undefined)
      this.#findWords(text, false, (term, rule) => findings.add('label', path, term, rule))
  }
}

function knownLabel(written: string): Rule | undefined {
  const code = written.toUpperCase().replace(/[\s_-]/g, '')
  if (isConfidentiality(code)) return { level: code }
  if (Object.hasOwn(SENSITIVITY_BY_LABEL, code)) return ruleOf(SENSITIVITY_BY_LABEL[code]!)
  return LOCAL_LABELS.find(([pattern]) => pattern.test(code))?.[1]
}
