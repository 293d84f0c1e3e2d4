/** The summary of a chart. Dates are as their records wrote them, or ''. */
import type { Flag } from '../flags.ts'
import type { Kind } from '../facts.ts'
import type { text } from '../words/words.ts'

/**
 * The risks of an allergy, most dangerous first. `grave` is anaphylaxis or the like, and `denial` a
 * statement that there is no allergy.
 */
export const RISKS = 'grave high severe moderate unknown mild low denial'.split(' ')

/** One source record, and what it says. */
export interface Source {
  readonly source: string
  readonly record: string
  readonly date: string
  readonly text: string
}

/** A line as shown, with its records, newest first. */
export interface Line {
  readonly text: string
  readonly records: readonly Source[]
}

export interface Fact extends Line {
  readonly kind: Kind
  readonly name: string
  /** The name for a patient, in her language, if the terminology has one. */
  readonly plainName?: string
  readonly codes: readonly { readonly system: string; readonly code: string }[]
  readonly date: string
  readonly flags: readonly Flag[]
  /** What the `text` of a current line says beyond its other fields. */
  readonly remarks: readonly string[]
}

export interface Allergy extends Fact {
  readonly risk: string
  readonly reactions: readonly string[]
}

export interface Medicine extends Fact {
  readonly dosage: string
  /** The same as FHIR Dosages. */
  readonly steps: readonly unknown[]
  /** If the line's own record gives no dose: the other records on which `dosage` rests. */
  readonly doseRecords?: Fact['records']
}

export interface Measure {
  readonly value: number
  readonly comparator: string
  readonly unit: string
}

export interface Result extends Fact {
  readonly value: string
  readonly quantity: Measure | null
  readonly range: string
  readonly isAbnormal: boolean
  readonly trend: keyof typeof text.summary.trends | null
  /** The few results before it, newest first, and in its unit where they convert. */
  readonly earlier: readonly Source[]
  readonly group?: 'laboratory' | 'vitals' | 'survey' | 'other'
  /** The name of its panel, such as "Blood count". */
  readonly panel?: string
  /** What the test measures, in a few plain words. */
  readonly about?: string
  /** It repeats a line of `cultures`, for programs that read only `results`. */
  readonly isCulture?: true
  /** It repeats a line of `reports`, for the same programs. */
  readonly isReport?: true
}

/** One organism of one specimen. `name` is the organism. */
export interface Culture extends Fact {
  readonly specimen: string
  readonly susceptibilities: readonly Susceptibility[]
}

export interface Susceptibility {
  readonly drug: string
  /** The interpretation, and the measured value if there is one. */
  readonly value: string
  readonly isResistant: boolean
}

/** A report of imaging, pathology or microbiology. `name` is its study. */
export interface Report extends Fact {
  /** What it concludes, with each finding after its subject. */
  readonly conclusion: string
}

export interface Conflict extends Line {
  readonly kind: keyof typeof text.summary.conflicts
}

export interface PatientLine extends Line {
  readonly name: string
  /** In words, now or at death. */
  readonly age: string
  readonly sex: string
  readonly birthDate: string
  readonly numbers: readonly string[]
  /** Null unless a source records a death. */
  readonly deathDate: string | null
  /** Whom to call, best first. Absent if the records name nobody. */
  readonly contacts?: readonly Line[]
  /** With the date of the test. */
  readonly bloodGroup?: Line
}

export interface Summary {
  readonly patient: PatientLine
  readonly allergies: Allergy[]
  readonly medicines: Medicine[]
  /** Drugs from an old home list, which two later lists of that hospital omit. */
  readonly noLongerListed: Medicine[]
  /** The gravest first, with the lasting states and recent grave events that were coded at visits. */
  readonly problems: Fact[]
  readonly results: Result[]
  /** Orders and directives about resuscitation. This list and the next three belong in the heading. */
  readonly codeStatus: Fact[]
  readonly alerts: Fact[]
  readonly implants: Fact[]
  readonly pregnancy: Fact[]
  readonly cultures: Culture[]
  readonly reports: Report[]
  readonly vaccinations: Fact[]
  readonly operations: Fact[]
  /** Illnesses that are over and still matter, such as a cancer in remission. */
  readonly pastIllnesses: Fact[]
  /** The diagnoses of finished visits that are not among the problems. */
  readonly visitDiagnoses: Fact[]
  readonly conflicts: Conflict[]
  /** Neither current nor past, such as an order not to give a drug. Always show these. */
  readonly notes: Fact[]
  /** What has ended, was ruled out or was withdrawn. */
  readonly past: Fact[]
}
