/** Dose, timing and route are separate fields in HL7 v2, so one that a change omits is unchanged. */
import { asList } from '../fhir/json.ts'
import { codeOf } from './elements.ts'
import type { Fields } from './fields.ts'
import { namesAnother } from './names.ts'
import type { Resource } from './view.ts'

/** Each group is taken over whole. The text may state a dose or a timing, so it is in both. */
const GROUPS = {
  'dosage.route': /^(?:route|site|method)$/,
  'dosage.timing': /^(?:timing|asNeeded\w+|text)$/,
  'dosage.dose': /^(?:doseAndRate|text)$/,
}
const PARTS = Object.entries({ ...GROUPS, 'dosage.site': /^site$/, 'dosage.text': /^text$/ })

/** Removes the parts that were sent as `""` from each dosage. */
export function clearDosage(fields: Fields, isCleared: (part: string) => boolean): void {
  const gone = PARTS.filter(([part]) => isCleared(part))
  if (gone.length === 0) return
  const dosageInstruction = asList(fields.get('dosageInstruction')?.['dosageInstruction'])
    .map((each) => Object.entries(each as Resource))
    .map((members) => members.filter(([name]) => !gone.some(([, names]) => names.test(name))))
    .flatMap((members) => (members.length > 0 ? Object.fromEntries(members) : []))
  if (dosageInstruction.length > 0) fields.set('dosageInstruction', { dosageInstruction })
  else fields.delete('dosageInstruction')
}

/** Completes each of two versions of a drug's only dosage from the other. */
export function shareDosage(...versions: [Fields, Fields]): void {
  const lists = versions.map((each) => asList(each.get('dosageInstruction')?.['dosageInstruction']))
  if (lists.some(({ length }) => length !== 1)) return
  const drug = versions[0].get('medication') ?? {}
  const otherDrug = versions[1].get('medication') ?? {}
  const isRecoded = codeOf(drug) && codeOf(otherDrug) && codeOf(drug) !== codeOf(otherDrug)
  if (isRecoded || namesAnother(drug, otherDrug)) return
  versions.forEach((fields, at) => {
    const own = lists[at]![0] as Resource
    const other = lists[1 - at]![0] as Resource
    const stated = Object.values(GROUPS).filter((group) =>
      Object.keys(own).some((name) => group.test(name)),
    )
    const rest = Object.entries(other).filter(([name]) => !stated.some((group) => group.test(name)))
    const dosage = Object.fromEntries([...Object.entries(own), ...rest])
    fields.set('dosageInstruction', { dosageInstruction: [dosage] })
  })
}
