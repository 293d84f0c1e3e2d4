/** Writes the adjudication of one claim as an X12 835 (005010X221A1). */
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import type {
  Adjudication,
  Cents,
  Claim,
  ClaimLine,
  Decided,
  LineDecision,
  Payer,
  Payment,
} from './model.ts'
import { isNpi, SYSTEMS } from './systems.ts'
import { formatCents, unique } from './values.ts'

type Elements = readonly string[]

/** X12 has no escapes. Delimiters and characters outside ASCII become spaces. */
function clean(text: string, lengthMax: number): string {
  const plain = text.normalize('NFKD').replaceAll(/\p{M}/gu, '')
  return plain
    .replaceAll(/(?:[^!-}]|[*:^])+/g, ' ')
    .trim()
    .slice(0, lengthMax)
    .trim()
}

function required(text: string, lengthMax: number, lengthMin = 1): string {
  const cleaned = clean(text, lengthMax)
  return cleaned.length < lengthMin ? 'UNKNOWN' : cleaned
}

const amount = (cents: Cents): string => formatCents(cents).replace(/\.?0{1,2}$/, '')
const day = (date: string): string => date.replaceAll('-', '')
const empty = (count: number): string[] => Array<string>(count).fill('')
const when = (condition: boolean, segment: Elements): Elements[] => (condition ? [segment] : [])

function qualifierOf({ system }: ClaimLine): string {
  if (system === SYSTEMS.revenue) return 'NU'
  if (system === SYSTEMS.hipps) return 'HP'
  return system === SYSTEMS.cpt || /hcpcs/i.test(system) ? 'HC' : 'ER'
}

/** `signed` writes an amount, which is negative in a reversal. */
function serviceOf(line: ClaimLine, decision: LineDecision, signed: typeof amount): Elements[] {
  const qualifier = qualifierOf(line)
  const revenueCode = qualifier === 'NU' ? '' : (line.revenueCode ?? '')
  const modifiers = line.modifiers.filter((each) => /^[A-Z0-9]{2}$/i.test(each)).slice(0, 4)
  const procedure = [qualifier, required(line.code, 48), ...modifiers].join(':')
  const adjustments = decision.adjustments.filter((each) => each.amount !== 0)
  const isOneDay = line.date === line.endDate
  return [
    ['SVC', procedure, signed(line.charge), signed(decision.paid), revenueCode, String(line.units)],
    ['DTM', isOneDay ? '472' : '150', day(line.date)],
    ...when(!isOneDay, ['DTM', '151', day(line.endDate)]),
    ...unique(adjustments.map(({ group }) => group)).map((group) => [
      'CAS',
      group,
      ...adjustments.flatMap((each) =>
        each.group === group ? [each.code, signed(each.amount), ''] : [],
      ),
    ]),
    ['REF', '6R', clean(line.controlNumber, 50) || String(line.number)],
    ...when(decision.allowed > 0, ['AMT', 'B6', signed(decision.allowed)]),
  ]
}

function claimOf({ claim, adjudication, id }: Decided, isReversal: boolean): Elements[] {
  const signed = (cents: Cents): string => amount(isReversal ? -cents : cents)
  const { patient, institutional } = claim
  const { outcome, charge, paid, patientShare } = adjudication
  const isSecondary = claim.paidByOthers > 0 || claim.lines.some((line) => line.otherPayers)
  const status = outcome === 'denied' ? '4' : isSecondary ? '2' : '1'
  const owed = patientShare === 0 || isReversal ? '' : amount(patientShare)
  const memberId = clean(claim.memberId, 80)
  const member = memberId.length < 2 ? [] : ['MI', memberId]
  const name = [required(patient.family, 60), clean(patient.given, 35), ...empty(3)]
  // The facility and the frequency of the claim.
  const bill = /^0(\d\d)([\dA-Z])$/.exec(institutional?.billType ?? '')?.slice(1) ?? []
  const statement = institutional
    ? [
        ['DTM', '232', day(institutional.date)],
        ['DTM', '233', day(institutional.endDate)],
      ]
    : []
  return [
    [
      'CLP',
      required(claim.number, 38),
      isReversal ? '22' : status,
      signed(charge),
      signed(paid),
      owed,
      'ZZ',
      required(id, 50),
      ...bill,
    ],
    ['NM1', 'QC', '1', ...name, ...(patient.dependent ? [] : member)],
    ...when(patient.dependent && member.length > 0, ['NM1', 'IL', '1', ...empty(5), ...member]),
    ...statement,
    ...claim.lines.flatMap((line, index) => serviceOf(line, adjudication.lines[index]!, signed)),
  ]
}

/** The same input gives the same file: the control number follows from `payment.id`. */
export function write835(
  claim: Claim,
  adjudication: Adjudication,
  payer: Payer,
  payment: Payment,
): string {
  const { provider, currency } = claim
  const { isReversal = false, reverses } = payment
  const paid = payment.amount ?? adjudication.paid
  const ofClaims = (isReversal ? -1 : 1) * adjudication.paid - (reverses?.adjudication.paid ?? 0)
  // Negative for an overpayment that is now owed, and positive for one that is recovered.
  const withheld = ofClaims - paid
  // A reversal is another remittance than the payment, so it has another trace number.
  const id = required(isReversal ? `R${payment.id}` : payment.id, 50)
  const control = String(1e8 + (Number.parseInt(sha256Hex(utf8Bytes(id)).slice(0, 8), 16) % 9e8))
  const moment = new Date(payment.time).toISOString().replaceAll(/\D/g, '')
  const date = moment.slice(0, 8)
  const time = moment.slice(8, 12)
  const sender = required(payer.id, 15, 2)
  const receiver = required(provider.id, 15, 2)
  const [handling, method] = paid > 0 ? ['I', 'CHK'] : ['H', 'NON']
  const set: Elements[] = [
    ['ST', '835', '0001'],
    ['BPR', handling, amount(paid), 'C', method, ...empty(11), date],
    ['TRN', '1', id, `1${clean(payer.taxId, 9)}`],
    ...when(currency !== 'USD', ['CUR', 'PR', clean(currency, 3)]),
    ['N1', 'PR', required(payer.name, 60)],
    ['N3', required(payer.address, 55)],
    ['N4', required(payer.city, 30, 2), clean(payer.state, 2), clean(payer.zip, 15)],
    ['REF', '2U', required(payer.id, 50)],
    ['PER', 'BL', required(payer.name, 60)],
    [
      'N1',
      'PE',
      required(provider.name, 60),
      isNpi(provider.id) ? 'XX' : 'FI',
      required(provider.id, 80, 2),
    ],
    ['LX', '1'],
    ...(reverses ? claimOf(reverses, true) : []),
    ...claimOf({ claim, adjudication, id: payment.id }, isReversal),
    ...when(withheld !== 0, [
      'PLB',
      required(provider.id, 50),
      `${date.slice(0, 4)}1231`,
      `WO:${required(payment.id, 50)}`,
      amount(withheld),
    ]),
  ]
  const noSecret = ['00', ' '.repeat(10)]
  const parties = ['ZZ', sender.padEnd(15), 'ZZ', receiver.padEnd(15)]
  const segments = [
    [
      'ISA',
      ...noSecret,
      ...noSecret,
      ...parties,
      date.slice(2),
      time,
      '^',
      '00501',
      control,
      '0',
      'P',
      ':',
    ],
    ['GS', 'HP', sender, receiver, date, time, control, 'X', '005010X221A1'],
    ...set,
    ['SE', String(set.length + 1), '0001'],
    ['GE', '1', control],
    ['IEA', '1', control],
  ]
  return segments.map((elements) => `${elements.join('*').replace(/\*+$/, '')}~\n`).join('')
}
