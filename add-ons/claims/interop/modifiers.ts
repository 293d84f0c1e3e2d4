/** Says what each CPT and HCPCS modifier means for a line's service. The plan sets the prices. */

/** Modifiers for a side, a body part, a repeat or the discarded rest of a drug. */
const DISTINCT = /^(?:LT|RT|E[1-4]|[FT][1-9A]|L[CDM]|R[CI]|59|X[EPSU]|76|77|91|JW)$/
const AMBULANCE = /^A0\d{3}$/
/** The origin and the destination of an ambulance. */
const ROUTE = /^[DEGHIJNPRS][DEGHIJNPRSX]$/

/** Modifiers that only describe a whole service, such as 25 for a separate visit. */
const INFORMATIONAL = new Set(
  `24 25 27 32 33 57 58 79 90 92 93 95 99 AA AI AT CR G8 G9 GA GC GE GN GO GP GQ GT GV GW JA JB JZ
   KX NU P1 P2 P3 P4 P5 P6 PT Q0 Q1 Q5 Q6 Q7 Q8 Q9 QM QN QS QW QZ`.split(/\s+/),
)

/** One way to divide a service: its parts, each with the modifiers that name it. */
export type Split = readonly (readonly string[])[]

/** The professional and the technical component. */
export const COMPONENTS: Split = [['26'], ['TC']]
/** The operation, the care after it, and the care before it. */
export const SURGICAL_CARE: Split = [['54'], ['55'], ['56']]
/** The physician who directs an anaesthesia, and the anaesthetist who gives it. */
const ANAESTHESIA_CARE: Split = [['QK', 'QY', 'AD'], ['QX']]
export const SPLITS: readonly Split[] = [COMPONENTS, SURGICAL_CARE, ANAESTHESIA_CARE]

export const SIDES: readonly string[] = ['LT', 'RT']
export const BILATERAL = '50'
/** An assistant at an operation is paid beside the surgeon. */
export const ASSISTANTS: readonly string[] = ['80', '81', '82', 'AS']
/** Co-surgeons and the members of a team each bill the same code with the same modifier. */
export const TEAMS: readonly string[] = ['62', '66']

export const splitOf = (modifier: string): Split | undefined =>
  SPLITS.find((split) => split.some((part) => part.includes(modifier)))

/** The parts that the modifiers name. Empty if they name none or all, and so bill the whole. */
export function namedParts(split: Split, modifiers: readonly string[]): Split {
  const named = split.filter((part) => part.some((each) => modifiers.includes(each)))
  return named.length < split.length ? named : []
}

/** Whether the modifier makes the code another service, which has the code's fee again. */
export const isDistinct = (code: string, modifier: string): boolean =>
  DISTINCT.test(modifier) || (AMBULANCE.test(code) && ROUTE.test(modifier))

/** Whether a line with the modifier has the code's fee, unless the plan says otherwise. */
export const keepsFee = (code: string, modifier: string): boolean =>
  INFORMATIONAL.has(modifier) || isDistinct(code, modifier)

/** Whether Stele knows which part of the service a line with the modifier bills. */
export const isUnderstood = (code: string, modifier: string): boolean =>
  keepsFee(code, modifier) ||
  splitOf(modifier) !== undefined ||
  ASSISTANTS.includes(modifier) ||
  modifier === BILATERAL
