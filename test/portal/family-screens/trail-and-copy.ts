// The screens on which a privacy officer reads a patient's trail, and on which both make a copy.
import { readFileSync } from 'node:fs'
import { toHex } from '../../../client/index.ts'
import { COPY_PURPOSES, copyPurposeId } from '../../../primitives/calls/copies.ts'
import { localPurposeId } from '../../../primitives/calls/directives/directives.ts'
import { UNCONFIRMED_RULE } from '../../../primitives/calls/explanations.ts'
import { OVERSIGHT } from '../../../primitives/calls/oversight.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { lines, pdfOf } from '../../helpers/inputs/pdf.ts'
import { printedPages } from '../chart/printed-pages.ts'
import { askForCopy, openAtDesk, openTrail } from '../life/desk-steps.ts'
import { refusal } from './given-portal.ts'
import { COPY_ALLOWED } from './on-paper.ts'
import { atDesk, chartOf, finding, newId, noticeOf, OFFICER, patient, RAO } from './people.ts'
import { recordOf, sharingOf, withHistory, withLocks } from './people.ts'

const NAME = 'Inés Muñoz'
const ACCOUNTS = [newId(), newId()]
const INES = atDesk(NAME, {
  account: toHex(ACCOUNTS[0]),
  accounts: ACCOUNTS.map((id) => ({ account: toHex(id), hasJoined: false })),
  birthDate: '1961-04-09',
  hasJoined: false,
  otherNames: ['Inés Ortúzar'],
  numbers: ['DK-1', 'DK-2'],
})
const FORMULA = '=1+1;@SUM(A1)'
/** More than one page of the trail. */
const BURYING_REQUESTS = 25
const atCity = (name) => ({
  ...RAO,
  account: newId(),
  name,
  institution: 'City Hospital',
  role: null,
})
const markedAs = (localPurpose) => ({ capacity: 'self', localPurpose, packs: [] })

/** An entry of the trail of `subject`. `outcome` changes its decision. */
export const entryOf = (subject, requester, { outcome, ...changes } = {}) => ({
  height: 1,
  timeMs: Date.now(),
  decision: {
    request: newId(),
    requester: requester.account,
    subject,
    action: 'read',
    purpose: 'TREAT',
    decision: 'permit',
    sections: [1],
    ...outcome,
  },
  opened: markedAs(null),
  bundle: {},
  details: { who: '', device: '', reason: '' },
  detailsState: 'open',
  requester,
  count: 0,
  records: [],
  ...changes,
})
const refusedOf = (subject, requester, changes) =>
  entryOf(subject, requester, { outcome: { decision: 'deny' }, count: null, ...changes })
const copyOf = (subject, requester, kind) =>
  entryOf(subject, requester, {
    outcome: { purpose: 'PATRQT' },
    opened: {
      ...markedAs(copyPurposeId(kind)),
      packs: [{ pack: newId(), slots: kind === 'records' ? [0] : [] }],
    },
    count: kind === 'records' ? 1 : 0,
  })

/** Lists each account's entries, newest first and in pages. */
export function withTrail(...all) {
  const entries = all.map((each, at) => ({ ...each, height: all.length - at }))
  function list(_, { subject, limit, atHeight = Infinity }) {
    const own = entries.filter(
      (each) => toHex(each.decision.subject) === toHex(subject) && each.height <= atHeight,
    )
    return { entries: own.slice(0, limit), next: own[limit]?.height, warnings: [] }
  }
  return { listAudit: list, listWholeVisits: list }
}

function recordsOf(subject) {
  const file = (title, contentType, bytes) => ({
    attachment: { title, contentType, data: Buffer.from(bytes).toString('base64') },
  })
  const cells = Array.from({ length: 14 }, (_, at) => `<td>Measurement${at}</td>`).join('')
  const letters = {
    resourceType: 'DocumentReference',
    status: 'current',
    description: 'Letters',
    content: [
      file('Note', 'text/plain', `${'The knee is swollen.\n'.repeat(90)}Last <b>line</b>.`),
      file('Table', 'text/html', `<table><tr>${cells}<td>Z</td></tr></table>`),
      file('Scan', 'application/pdf', pdfOf([lines('First sheet'), lines('Second sheet')])),
      file('Knee image', 'application/dicom', `${'\0'.repeat(128)}DICM`),
    ],
  }
  const her = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:test:desk', value: 'DK-2' }],
    name: [{ family: 'Muñoz', given: ['Inés'] }],
    birthDate: INES.birthDate,
  }
  return chartOf([her, letters].map((each) => recordOf(subject, each)))
}

/** Returns the text of each sheet that the page's own button prints. */
async function print(page, button): Promise<string[]> {
  await page.evaluate(() => {
    window.printed = new Promise((resolve) => (window.print = resolve))
  })
  await press(page, button)
  await page.evaluate(() => window.printed)
  return printedPages(page)
}

async function checkCopy(t, page, button, ...expected): Promise<void> {
  const sheets = await print(page, button)
  t.ok(sheets.length > 3 && sheets.every((each) => each.includes(NAME)), 'each sheet names her')
  for (const words of ['Last <b>line</b>.', / Z /, ...expected]) t.match(sheets.join(' '), words)
  t.match(sheets[0], 'Knee image', 'the first sheet says what paper cannot show')
  t.equal(await page.locator('.picture img').count(), 2, 'both pages of the scan')
}

export const TRAIL_AND_COPY = {
  async 'an officer finds a merged patient, and prints a copy'(t, { show, answer, asked }) {
    const page = await show(OFFICER, '/desk', {
      ...finding(INES),
      readMergedChart: refusal('CLIENT_ACCESS_DENIED'),
    })
    await page.getByLabel('Name or record number').fill('munoz')
    await press(page, 'Find')
    await see(page, 'Also known as Inés Ortúzar')
    await checkScreen(t, page, 'desk-find')
    await page.getByRole('button', { name: NAME }).click()
    await checkScreen(t, page, 'desk-patient')
    await askForCopy(page)
    await see(page, 'You may not copy these records.')

    await answer({ readMergedChart: recordsOf(ACCOUNTS[0]), countClosedRecords: 0 })
    await askForCopy(page)
    await see(page, 'End of the copy.')
    t.has((await asked('readMergedChart'))[1], {
      accounts: ACCOUNTS.map((subject) => ({ subject })),
      purpose: 'PATRQT',
      localPurpose: COPY_PURPOSES.records,
      details: { reason: 'Signed form, passport seen' },
    })
    await checkCopy(t, page, 'Print or save as PDF', /Copied by .*Weber/, 'DK-2')
    t.equal(await page.getByText('Records left out').count(), 0)

    await answer({ countClosedRecords: (_, subject) => Number(toHex(subject) !== INES.account) })
    await press(page, 'Back')
    await askForCopy(page)
    await see(page, 'Records left out: 1.')
  },

  async 'a patient lets her hospital make a copy, and prints her own'(t, { show, asked }) {
    const ines = patient(NAME)
    const answers = {
      allowStaffCopy: undefined,
      readMergedChart: recordsOf(ines.id),
      listSharing: sharingOf({ ...COPY_ALLOWED, choices: undefined, grantee: { member: 1 } }),
    }
    const page = await show(ines, '/records', answers, { language: 'es' })
    await page.getByRole('link', { name: 'Obtener una copia' }).click()
    await press(page, 'Permitir que City Hospital los imprima')
    await see(page, 'Ahora pregunte')
    t.equal((await asked('allowStaffCopy'))[1], 1)
    await checkScreen(t, page, 'copy-start')
    await press(page, 'Hacer la copia')
    await see(page, 'Fin de la copia.')
    t.has((await asked('readMergedChart'))[1], { localPurpose: COPY_PURPOSES.records })
    await checkScreen(t, page, 'copy')
    await checkCopy(t, page, 'Imprimir o guardar como PDF', 'Fin de la copia.')
    await goTo(page, '/sharing')
    await see(page, 'Un responsable de privacidad de City Hospital puede copiar')
  },

  async 'an officer filters, prints and exports the whole trail'(t, { show, asked, callsOf }) {
    const [into, from] = ACCOUNTS
    const moreau = atCity('Dr Moreau')
    const longAgoMs = Date.now() - 3 * DAY_MS
    const trail = withTrail(
      copyOf(into, atCity('Jo Weber'), 'records'),
      ...Array.from({ length: BURYING_REQUESTS }, () => refusedOf(from, moreau)),
      refusedOf(from, RAO, { timeMs: longAgoMs, details: undefined, detailsState: 'not-for-us' }),
      refusedOf(from, atCity('Dr Vik'), {
        timeMs: longAgoMs - 1,
        details: { who: '', device: '', reason: FORMULA },
      }),
    )
    const answers = {
      ...finding(INES),
      ...trail,
      notePrinting: true,
      explainAccess: { explanation: null },
    }
    const page = await show(OFFICER, '/more', answers)
    await openAtDesk(page, NAME, 'DK-2')
    await openTrail(page)
    await see(page, /Weber.* made a copy of/)
    await checkScreen(t, page, 'desk-trail')
    await page.getByLabel('Kind').selectOption('Refused requests')
    const saving = page.waitForEvent('download')
    await press(page, 'Export as a spreadsheet')
    const [, ...rows] = readFileSync(await (await saving).path(), 'utf8')
      .trim()
      .split('\r\n')
    t.equal(rows.length, BURYING_REQUESTS + 2)
    t.match(rows.at(-1), /Inés Muñoz.*Vik.*,'=1\+1;'@SUM\(A1\),/)
    t.has((await asked('notePrinting'))[1], { what: 'trail' })

    await page.getByLabel('Who', { exact: true }).fill('rao')
    await see(page, /^Entries: 1 of \d\d · .*Who: rao/)
    const [sheet] = await print(page, 'Print')
    t.match(sheet, NAME)
    t.match(sheet, /Rao \(Lakeside Clinic\) asked to/, 'an old request of the merged account')
    t.notMatch(sheet, /Today|Moreau/)
    t.equal(callsOf('notePrinting').length, 2 * ACCOUNTS.length, 'each account notes both')
    await page.getByRole('button', { name: /Rao/ }).click()
    await see(page, 'before you had access')
    await checkScreen(t, page, 'desk-entry')
  },

  async 'both trails name the staff who invited, drafted, looked and copied'(t, { show, check }) {
    const alma = patient('Alma Ferro')
    const { id } = alma
    const [weber, adler, olga] = ['Jo Weber', 'Kim Adler', 'Olga Brandt'].map(atCity)
    const son = { ...RAO, account: newId(), kind: 'patient', name: 'Tibor Ferro' }
    const reading = {
      count: 1,
      opened: { ...markedAs(null), packs: [{ pack: newId(), slots: [0] }] },
    }
    const unconfirmed = { cause: 'no-capacity', policyRules: [UNCONFIRMED_RULE], entries: 0 }
    const answers = {
      ...withTrail(
        entryOf(id, weber, { opened: markedAs(localPurposeId(OVERSIGHT.system, OVERSIGHT.code)) }),
        refusedOf(id, atCity('Xan Invented')),
        copyOf(id, adler, 'card'),
        copyOf(id, olga, 'trail'),
        copyOf(id, olga, 'records'),
        copyOf(id, { ...son, account: id }, 'records'),
        entryOf(id, RAO, reading),
        entryOf(id, son, {
          ...reading,
          opened: { ...reading.opened, capacity: 'guardian' },
          capacity: 'representative',
        }),
      ),
      ...withHistory({
        changes: [
          { notice: noticeOf(id, 'staff.drafted'), actors: ['Jo Weber'] },
          {
            notice: noticeOf(id, 'staff.claimed'),
            actors: ['Zed Invented'],
            actorInvitedBy: ['Kim Adler'],
          },
        ],
        unnamedClaims: [newId()],
      }),
      ...withLocks({ action: 'locked', actor: 'Jo Weber' }),
      listPaperSteps: [
        {
          transaction: newId(),
          timeMs: Date.now(),
          step: 'approved',
          kind: 'consent',
          officerName: 'Jo Weber',
          aboutName: 'Dr Rao',
        },
      ],
      explainAccess: { explanation: { findings: [unconfirmed] } },
    }
    const words = {
      en: [
        /invitation from Zed Invented\. Nobody had confirmed .* came from Kim Adler\./,
        'We have no record of who invited you.',
        'Jo Weber prepared a paper form',
        /Jo Weber .*looked at this list/,
        'Jo Weber locked your account.',
        'Jo Weber approved your signed choice to share records (Dr Rao).',
        /Kim Adler.*printed your emergency card/,
        /Tibor Ferro read .* while acting for you/,
      ],
      es: [
        'Usted se unió con una invitación de Zed Invented.',
        'Usted hizo una copia de',
        'Olga Brandt (City Hospital) hizo una copia de',
        'Olga Brandt (City Hospital) imprimió o guardó esta lista.',
        /Dr Rao.* leyó/,
      ],
    }
    const page = await check(t, 'named-staff', words, alma, '/activity', answers)
    await page.getByRole('link', { name: /Xan Invented/ }).click()
    await see(page, 'no colleague had confirmed who they are')
    await checkScreen(t, page, 'refused-copy')

    await show(OFFICER, '/more', {
      ...answers,
      ...finding(atDesk(alma.name, { account: alma.account })),
    })
    await openAtDesk(page, alma.name)
    await openTrail(page)
    for (const each of words.en) await see(page, each)
    await checkScreen(t, page, 'desk-named-staff')
  },
}
