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
