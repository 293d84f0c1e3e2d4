/** The sections that a study adds to the report of its table. */
import { siteList } from '../client/site-names.ts'
import type { SiteNames, Study } from '../client/study-types.ts'
import { dataTable, html, type Html } from '../../../datasets/anonymize/report/html.ts'
import type { Findings } from './findings.ts'

/** `findings` are undefined if a site's gateway is too old to send them. */
export function studySections(
  study: Study,
  findings: Findings | undefined,
  siteNames?: SiteNames,
): Html {
  const sources = html`<section>
    <h2>Hospitals</h2>
    <p>
      This table is from the records of consenting patients at ${siteList(siteNames, study.sites)}.
    </p>
  </section>`
  const hospitals = html`<section>
    <h2>Patients of several hospitals</h2>
    <ul>
      ${severalHospitalsTexts(study).map((text) => html`<li>${text}</li>`)}
    </ul>
  </section>`
  const unread = html`<section>
    <h2>Records that were not read</h2>
    <p>${unreadText(study)}</p>
  </section>`
  if (findings === undefined) return html`${sources}${unread}${hospitals}`
  return html`${warningSection(findings)}${sources}${matchSection(findings)}${unread}${hospitals}`
}

function warningSection({ warnings }: Findings): Html {
  if (warnings.length === 0) return html``
  return html`<section>
    <h2 class="bad">Check before you use this table</h2>
    <ul>
      ${warnings.map((text) => html`<li>${text}</li>`)}
    </ul>
  </section>`
}

function matchSection({ day, matches, margin, hiddenBelow }: Findings): Html {
  if (matches.length === 0) return html``
  const rows = matches
    .toSorted((a, b) => (b.patients ?? 0) - (a.patients ?? 0))
    .map(({ code, patients }) => [code, patients === null ? 'few or none' : String(patients)])
  const note = `Counted once for this study, on ${day}. Each count has noise of up to about ±${margin}. Counts below ${hiddenBelow} are hidden, and a site's small counts are left out.`
  return html`<section>
    <h2>Code matches</h2>
    ${dataTable('Consenting patients with each code, in or outside the cohort', ['code', 'patients'], rows)}
    <p class="quiet">${note}</p>
  </section>`
}

/** The same for every table, because it must not show whether such records exist. */
function unreadText({ privacy: { confidentiality } }: Study): string {
  const above =
    confidentiality === 'V' ? '' : `, and no record above confidentiality ${confidentiality}`
  return `This study read no device data${above}. An event that only such a record shows is missed, and a first or last value is that of the other records.`
}

export function severalHospitalsTexts({ sites, privacy: { k } }: Study): string[] {
  const split =
    'Each site sees only its own records. A patient who meets one criterion here and another elsewhere is missed. An exclusion, an outcome or a newer result at another hospital is missed too.'
  const count = sites.length
  if (count === 1) return [split]
  return [
    `The sites do not link patients. A person who is in the cohort at two sites has two rows, which may differ, and counts twice in every figure.`,
    split,
    `k = ${k} counts rows. If its people are patients of all ${count} sites, a group holds as few as ${Math.ceil(k / count)} of them. To guarantee ${k} people, set k to ${(k - 1) * count + 1}.`,
  ]
}
