// Rules that can be taken out. `find` is an expression in the source, and `put` takes its place.
// `episode` is one of the model's episodes that needs the rule.
import { registerHooks } from 'node:module'

const ownerOf = (type) => ({
  file: 'interop/updates/owners.ts',
  find: 'OWNERS[typeOf(stored ?? resource)]',
  put: `typeOf(stored ?? resource) === '${type}' ? undefined : OWNERS[typeOf(stored ?? resource)]`,
})

export const FIXES = {
  'late-results': {
    bug: 'MSH-7 alone decides which version is newer',
    episode: 'late preliminary result',
    file: 'interop/updates/versions.ts',
    find: 'difference(a.rank, b.rank)',
    put: 'difference(a.sent, b.sent)',
  },
  'short-pid': {
    bug: 'a short PID deletes what it omits',
    episode: 'open order',
    file: 'interop/updates/patient.ts',
    find: "source.fhir === 'update' && !stamp && name !== 'deceased'",
    put: 'true',
  },
  'result-owner': {
    bug: 'any sender changes a result',
    episode: 'copy of a withdrawn result',
    ...ownerOf('Observation'),
  },
  'report-owner': {
    bug: 'any sender changes a report',
    episode: 'copy of a cancelled report',
    ...ownerOf('DiagnosticReport'),
  },
  'order-owner': {
    bug: 'the newest message gives an order its status',
    episode: 'cancellation refused during the test',
    ...ownerOf('ServiceRequest'),
  },
  'drug-owner': {
    bug: 'the pharmacy restarts a drug',
    episode: 'drug stopped by its prescriber',
    ...ownerOf('MedicationRequest'),
  },
  'allergy-owner': {
    bug: 'a copy replaces an allergy',
    episode: 'copy of an updated allergy',
    ...ownerOf('AllergyIntolerance'),
  },
  'diagnosis-owner': {
    bug: 'a copy replaces a diagnosis',
    episode: 'copy of a visit',
    ...ownerOf('Condition'),
  },
  'procedure-owner': {
    bug: 'a copy revives a procedure',
    episode: 'copy of a visit',
    ...ownerOf('Procedure'),
  },
  'visit-owner': {
    bug: 'a copy moves a patient to her former bed',
    episode: 'copy of a visit',
    ...ownerOf('Encounter'),
  },
  'order-apart': {
    bug: 'cancelling an order cancels its results',
    episode: 'rest of a daily order cancelled',
    file: 'interop/hl7v2/orders.ts',
    find: 'abandonedBy(control)',
    put: "/CA|CR/.test(control) && 'final'",
  },
  refusal: {
    bug: 'a request counts although it was refused',
    episode: 'cancellation refused during the test',
    file: 'interop/hl7v2/orders.ts',
    find: 'refusedBy(control)',
    put: 'undefined',
  },
  prescriber: {
    bug: "the pharmacy's late answer undoes a change of dose",
    episode: 'dose changed by its prescriber',
    file: 'interop/updates/owners.ts',
    find: 'rule.standing(each, claims)',
    put: '0',
  },
  confirmation: {
    bug: 'a late confirmation counts as a new request',
    episode: 'drug held and restarted',
    file: 'interop/updates/order-status.ts',
    find: '!isEcho(each)',
    put: 'true',
  },
  'allergy-weakened': {
    bug: "the newest sender gives an allergy's severity",
    episode: 'copy of an updated allergy',
    file: 'interop/updates/entries.ts',
    find: "upheldValues(claims, 'severity')",
    put: "[latestClaim(currentClaims(claims, 'severity'))?.value]",
  },
  'allergy-revived': {
    bug: 'a copy revives a deleted allergy',
    episode: 'copy of a deleted allergy',
    file: 'interop/updates/entries.ts',
    find: "decideStatus(claims) || 'active'",
    put: "latestClaim(currentClaims(claims, 'status'))?.value || 'active'",
  },
  'allergy-added': {
    bug: 'a copy adds no reaction to an allergy',
    episode: 'reaction that only a department knows',
    file: 'interop/updates/entries.ts',
    find: "upheldValues(claims, 'reaction')",
    put: "upheldValues(claims.filter(({ role }) => role !== 'copy'), 'reaction')",
  },
  quotes: {
    bug: 'a result that an order quotes is charted again',
    episode: 'result quoted in an order',
    file: 'interop/updates/quotes.ts',
    find: 'findQuoted(draft, item)',
    put: 'undefined',
  },
  'child-results': {
    bug: 'a susceptibility outlives its culture',
    episode: 'cancelled culture with a susceptibility',
    file: 'interop/updates/apply.ts',
    find: 'withdrawChildren(draft, items)',
    put: 'undefined',
  },
  'one-text': {
    bug: 'the lines of a report are separate results',
    episode: 'shorter correction',
    file: 'interop/hl7v2/texts.ts',
    find: '!isReport(run, service)',
    put: 'true',
  },
  'whole-correction': {
    bug: 'a correction leaves earlier parts of a text',
    episode: 'correction after an addendum',
    file: 'interop/updates/orders.ts',
    find: 'dropOlderTexts(draft, members, await findLegacyResults(draft, stored))',
    put: 'undefined',
  },
  addendum: {
    bug: 'an addendum replaces its report',
    episode: 'two addenda',
    file: 'interop/hl7v2/texts.ts',
    find: "isAddendum(lines) ? 'addendum' : kind",
    put: 'kind',
  },
  'one-file': {
    bug: 'each piece of a PDF is a file',
    episode: 'corrected PDF',
    file: 'interop/hl7v2/files.ts',
    find: 'file && !starts',
    put: 'false',
  },
  'file-cited': {
    bug: 'a report does not cite its file',
    episode: 'corrected PDF',
    file: 'interop/updates/draft.ts',
    find: "valuesAt(resource, 'presentedForm')",
    put: '(delete resource.presentedForm, [])',
  },
  'study-findings': {
    bug: "a later study's impression replaces an earlier one",
    episode: 'later scan',
    file: 'clinical/summary/findings.ts',
    find: 'isFindingOf(record, study, family)',
    put: 'false',
  },
  'study-name': {
    bug: 'a finding does not name its study',
    episode: 'later biopsy',
    file: 'clinical/summary/reports.ts',
    find: 'nameStudy(head, lines, family)',
    put: "'Report'",
  },
  'specimen-groups': {
    bug: 'the summary parts a diagnosis from its site',
    episode: 'several specimens',
    file: 'clinical/summary/report-parts.ts',
    find: 'subIds[at]',
    put: 'undefined',
  },
  'specimen-texts': {
    bug: 'the diagnoses of two specimens are one text',
    episode: 'several specimens',
    file: 'interop/hl7v2/texts.ts',
    find: 'isInGroups(segments, groups)',
    put: 'false',
  },
  'sub-id': {
    bug: 'a result loses its OBX-4',
    episode: 'several specimens',
    file: 'interop/hl7v2/observations.ts',
    find: 'sharedSubId(lines.map(([line]) => line))',
    put: "''",
  },
  'drug-lines': {
    bug: 'the summary parts a verdict from its antibiotic',
    episode: 'susceptibility corrected',
    file: 'clinical/summary/medicines/drug-lines.ts',
    find: 'drugLines.size === 0',
    put: 'true',
  },
  'daily-maximum': {
    bug: 'a dose loses its daily maximum',
    episode: 'daily maximum',
    file: 'interop/hl7v2/dosage-details.ts',
    find: 'isLimitedBy(dosage, step)',
    put: 'false',
  },
  strength: {
    bug: 'a dose in tablets loses their strength',
    episode: 'dose in tablets',
    file: 'interop/hl7v2/dosage-details.ts',
    find: 'readEitherStrength(rxo, rx)',
    put: 'undefined',
  },
  'other-spelling': {
    bug: 'a stop misses an order whose number it spells differently',
    episode: 'drug stopped by the dispensary',
    file: 'interop/updates/identity.ts',
    find: 'findRespelledOrder(draft, item, candidates)',
    put: 'undefined',
  },
  'missed-update': {
    bug: 'a change that misses its order marks nothing',
    episode: 'order changed to another test',
    file: 'interop/updates/apply.ts',
    find: 'markMissedUpdates(draft)',
    put: 'undefined',
  },
  'stop-conflict': {
    bug: 'the summary hides a stop that missed its order',
    episode: "drug stopped under the dispensary's number",
    file: 'clinical/summary/summarize.ts',
    find: '[...lists.conflicts, ...orderConflicts]',
    put: '[]',
  },
  'note-number': {
    bug: "a note's number in TXA-12.3 is ignored",
    episode: 'corrected note',
    file: 'interop/hl7v2/documents.ts',
    find: 'numberInLaterComponent(txa.first(12), facility)',
    put: 'undefined',
  },
  'organism-changed': {
    bug: 'a susceptibility passes to another organism',
    episode: 'organism corrected',
    file: 'interop/updates/organisms.ts',
    find: 'judgeBelonging(child, parent)',
    put: "'present'",
  },
  'planned-operation': {
    bug: 'a planned operation counts as done',
    episode: 'planned operation',
    file: 'interop/hl7v2/procedure-status.ts',
    find: 'isPreadmission || isAfter(performed, sent)',
    put: 'false',
  },
  alerts: {
    bug: 'a resuscitation status is dropped',
    episode: 'do not resuscitate',
    file: 'interop/hl7v2/admission.ts',
    find: 'addAlerts(chart, visitKey, withoutNewTypes)',
    put: '[]',
  },
  'isolation-ends': {
    bug: 'an isolation outlives its visit',
    episode: 'isolation, then discharge',
    file: 'interop/updates/apply.ts',
    find: 'followVisits(draft, items)',
    put: 'undefined',
  },
}

/**
 * From now on, the files of these fixes load with a switch: a fix is out while `globalThis.takenOut`
 * is its name. So one process can try them all.
 */
export function plantSwitches(names, onPlanted = () => {}) {
  const urlOf = (name) => new URL(`../../${FIXES[name].file}`, import.meta.url).href
  const byUrl = Map.groupBy(names, urlOf)
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      if (!byUrl.has(url)) return loaded
      let source = String(loaded.source)
      for (const [find, same] of Map.groupBy(byUrl.get(url), (name) => FIXES[name].find)) {
        const parts = source.split(find)
        if (parts.length !== 2) throw new Error(`${url} must contain exactly once: ${find}`)
        const cases = same.map(
          (name) => `globalThis.takenOut === '${name}' ? (${FIXES[name].put}) :`,
        )
        source = parts.join(`(${cases.join(' ')} ${find})`)
      }
      onPlanted()
      return { ...loaded, source }
    },
  })
}
