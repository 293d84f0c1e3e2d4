/** What the labeller says about a resource, and how two such verdicts combine. */
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../fhir/sensitivity-table.ts'

/**
 * HL7 v3 confidentiality, lowest first: unrestricted, low, moderate, normal, restricted, very
 * restricted.
 */
export const CONFIDENTIALITY_LEVELS = ['U', 'L', 'M', 'N', 'R', 'V'] as const
export type Confidentiality = (typeof CONFIDENTIALITY_LEVELS)[number]

/** Negative, zero or positive as `a` is below, at or above `b`. */
export function compareConfidentiality(a: Confidentiality, b: Confidentiality): number {
  return CONFIDENTIALITY_LEVELS.indexOf(a) - CONFIDENTIALITY_LEVELS.indexOf(b)
}

/** The stricter of two levels. */
export function highest(a: Confidentiality, b: Confidentiality): Confidentiality {
  return compareConfidentiality(a, b) >= 0 ? a : b
}

export function isConfidentiality(value: unknown): value is Confidentiality {
  return (CONFIDENTIALITY_LEVELS as readonly unknown[]).includes(value)
}

/**
 * Each topic, with the category that stands for it as a whole. The names appear in `--json` output.
 */
export const SENSITIVITY_BY_TOPIC = {
  hiv: 'HIV',
  sti: 'STD',
  'mental-health': 'MH',
  'substance-use': 'SUD',
  'reproductive-health': 'SEX',
  violence: 'SDV',
  genetics: 'GDIS',
} as const satisfies Record<string, Sensitivity>
export type Topic = keyof typeof SENSITIVITY_BY_TOPIC
export const TOPICS = Object.keys(SENSITIVITY_BY_TOPIC) as readonly Topic[]

const TOPIC_BY_SENSITIVITY: Readonly<Record<Sensitivity, Topic | undefined>> = {
  HIV: 'hiv',
  STD: 'sti',
  SUD: 'substance-use',
  ETHUD: 'substance-use',
  OPIOIDUD: 'substance-use',
  PSY: 'mental-health',
  MH: 'mental-health',
  COGN: 'mental-health',
  SEX: 'reproductive-health',
  PREGNANT: 'reproductive-health',
  SDV: 'violence',
  GDIS: 'genetics',
  SCA: 'genetics',
  // "Specially protected" and "taboo" ask for care without saying why.
  SPI: undefined,
  TBOO: undefined,
}

/** The topics of these categories, ascending, without repeats. */
export function topicsOf(sensitivities: readonly Sensitivity[]): Topic[] {
  return [...new Set(sensitivities.flatMap((one) => TOPIC_BY_SENSITIVITY[one] ?? []))].sort()
}

/** What a code, word or label asks for. */
export interface Rule {
  readonly level: Confidentiality
  readonly sensitivity?: Sensitivity
}

export function ruleOf(sensitivity: Sensitivity): Rule {
  return { level: LEVEL_BY_SENSITIVITY[sensitivity], sensitivity }
}

/** Why a resource is above N. This is health data: show it to the operator, never log it. */
export interface Reason {
  readonly source: 'code' | 'word' | 'label' | 'attachment' | 'minimum'
  /** The element, without list indexes, such as `code.coding`. Empty for `minimum`. */
  readonly path: string
  /**
   * `system|code`, the term of the word list, the attachment's media type, or the minimum level.
   */
  readonly value: string
  readonly level: Confidentiality
  readonly topic?: Topic
}

/** A part of a resource whose meaning the labeller could not tell. */
export interface Unjudged {
  readonly kind: 'unreadable-attachment' | 'external-attachment' | 'unknown-label'
  readonly path: string
  /** The attachment's media type, or the label as `system|code`. */
  readonly value: string
}

export interface Verdict {
  readonly confidentiality: Confidentiality
  /** HL7 ActCode categories, ascending, without repeats. */
  readonly sensitivities: readonly Sensitivity[]
  /** Ascending, without repeats. */
  readonly topics: readonly Topic[]
  /** At most `REASONS_MAX`, highest level first. */
  readonly reasons: readonly Reason[]
  /** At most `REASONS_MAX`. */
  readonly unjudged: readonly Unjudged[]
}

export const REASONS_MAX = 16
const PRINTED_CHARS_MAX = 200

/** Collects findings into a verdict. The level only rises. */
export class Findings {
  #level: Confidentiality
  readonly #sensitivities = new Set<Sensitivity>()
  readonly #reasons = new Map<string, Reason>()
  readonly #unjudged = new Map<string, Unjudged>()

  constructor(level: Confidentiality) {
    this.#level = level
  }

  /** Raises the level to a rule's, and adds its category. A rule above N also gives a reason. */
  add(source: Reason['source'], path: string, value: string, { level, sensitivity }: Rule): void {
    this.#level = highest(this.#level, level)
    if (sensitivity !== undefined) this.#sensitivities.add(sensitivity)
    if (compareConfidentiality(level, 'N') <= 0) return
    const topic = sensitivity === undefined ? undefined : TOPIC_BY_SENSITIVITY[sensitivity]
    this.#keepReason({ source, path, value: printable(value), level, ...(topic && { topic }) })
  }

  addUnjudged(kind: Unjudged['kind'], path: string, value: string): void {
    if (this.#unjudged.size < REASONS_MAX)
      this.#unjudged.set(`${kind} ${path} ${value}`, {
        kind,
        path: printable(path),
        value: printable(value),
      })
  }

  addVerdict(verdict: Verdict): void {
    this.#level = highest(this.#level, verdict.confidentiality)
    for (const sensitivity of verdict.sensitivities) this.#sensitivities.add(sensitivity)
    for (const reason of verdict.reasons) this.#keepReason(reason)
    for (const { kind, path, value } of verdict.unjudged) this.addUnjudged(kind, path, value)
  }

  toVerdict(): Verdict {
    const sensitivities = [...this.#sensitivities].sort()
    const reasons = [...this.#reasons.values()].sort((a, b) =>
      compareConfidentiality(b.level, a.level),
    )
    return {
      confidentiality: this.#level,
      sensitivities,
      topics: topicsOf(sensitivities),
      reasons: reasons.slice(0, REASONS_MAX),
      unjudged: [...this.#unjudged.values()],
    }
  }

  #keepReason(reason: Reason): void {
    const key = `${reason.source} ${reason.value} ${reason.level} ${reason.topic}`
    if (!this.#reasons.has(key)) this.#reasons.set(key, { ...reason, path: printable(reason.path) })
  }
}

/** The highest level of the two, and the categories, topics, reasons and unjudged parts of both. */
export function joinVerdicts(a: Verdict, b: Verdict): Verdict {
  const findings = new Findings('U')
  findings.addVerdict(a)
  findings.addVerdict(b)
  return findings.toVerdict()
}

/**
 * Shortens a text from the file and replaces its control characters, since it is shown on a
 * terminal.
 */
function printable(text: string): string {
  return text.slice(0, PRINTED_CHARS_MAX).replace(/[\p{Cc}\p{Cf}]/gu, '?')
}
