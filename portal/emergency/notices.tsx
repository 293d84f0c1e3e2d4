/** The patient's notices, in plain sentences. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import type { Notice } from 'stele/emergency'
import type { OwnNotice } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { text as mergeText } from '../text/merges.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Note } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { hospitalsOf } from './accounts.ts'
import { nameRemarks } from '../activity/sentence.ts'
import { useHelperNames, type NameFinder } from '../family/use-names.ts'

const FIRST_SHOWN = 8

type Worded = Notice & Partial<Pick<OwnNotice, 'clinician' | 'isFollowUp'>>

function sentenceOf({ kind, event, clinician, isFollowUp }: Worded, network: Network): string {
  const { said } = text
  const who = clinician
    ? text.personAt(clinician.name ?? text.someone, clinician.institution)
    : text.someone
  switch (kind) {
    case 'emergency.declared':
      return said.declared(who)
    case 'emergency.extended':
      return said.extended(who)
    case 'emergency.outageRead':
      return said.duringOutage
    case 'emergency.reviewed':
      return said.reviewed(who, event.outcome === 'justified')
    case 'guardians.named':
      return said.named
    case 'guardians.appointed':
      return said.appointed
    case 'guardians.dismissed':
      return said.dismissed
    case 'guardians.attested':
      return event.attested ? said.attested : said.unattested
    case 'guardians.approved':
      return said.approved(text.aims[event.aim], event.approvals, event.needed)
    case 'guardians.nominated':
      return said.approved(text.aims.appointment, event.approvals, event.needed)
    case 'guardians.installed':
      return said.installed
    case 'guardians.ended':
      if (toHex(event.actor) === toHex(event.representative)) return said.resigned
      return event.voidsConsents ? said.endedWithSharing : said.ended
    case 'guardians.endApproved':
      return said.approved(said.endAsked, event.approvers.length, 2)
    case 'guardians.limited':
      return event.level === 'N' ? said.limited : said.limitedToR
    case 'guardians.stopped':
      return said.stopped
    case 'guardians.completed':
      return event.aim === 'takeover' ? said.takenOver : said.moved
    case 'guardians.vetoed':
      return said.vetoed
    case 'guardians.overruleSigned':
      return said.overruleSigned
    case 'guardians.overruleApproved':
      return said.overruleApproved(formatMoment(Number(event.readyMs)))
    case 'guardians.vetoOverruled':
      return said.vetoOverruled
    case 'charts.erasureAnnounced':
      return (isFollowUp ? said.followUpAnnounced : said.erasureAnnounced)(
        formatMoment(Number(event.dueMs)),
      )
    case 'charts.erasureSettled':
      if (isFollowUp) return said.followUpFinal
      return event.undone ? said.erasureUndone : said.erasureFinal
    case 'guardians.keysChanged':
      if (event.cause === 'handover') return said.handedOver
      return event.cause === 'theft' ? said.keysStolen : said.keysChanged
    case 'guardians.mergeChanged':
      return mergeText.changes[event.change]
    case 'guardians.lockChanged':
      return event.isLocked ? said.locked : said.unlocked
    case 'guardians.trailsExported':
      return said.trailsExported(text.someone)
    case 'guardians.confirmed':
      return said.confirmed
    case 'search.claimed':
      return text.claimed(network.institution(event.claimant).name)
    case 'search.answered':
      return said.answered(network.institution(event.claimant).name, event.answer === 'confirmed')
    case 'consent.directed':
      return said.directed
    case 'consent.revokedFor':
      return said.revoked
  }
}

/** As `sentenceOf`, with the name of the contact or representative if her hospital has one. */
export function namedSentence(notice: Worded, network: Network, findName: NameFinder): string {
  const { kind, event } = notice
  const { saidOf } = text
  const plain = sentenceOf(notice, network)
  const { representative, author, approver } = event as Partial<Record<string, Uint8Array>>
  const helper = representative ?? author ?? approver
  const name = helper && findName(helper)
  if (name === undefined) return plain
  switch (kind) {
    case 'guardians.appointed':
      return saidOf.appointed(name)
    case 'guardians.nominated':
      return text.said.approved(saidOf.nominated(name), event.approvals, event.needed)
    case 'guardians.installed':
      return saidOf.installed(name)
    case 'guardians.dismissed':
      return saidOf.dismissed(name)
    case 'guardians.approved':
      return `${plain} ${text.askedBy(name)}`
    case 'consent.directed':
      return saidOf.directed(name)
    case 'consent.revokedFor':
      return saidOf.revoked(name)
    default:
      return `${plain} ${saidOf.concerns(name)}`
  }
}

export function NoticeList(props: {
  readonly notices: readonly OwnNotice[]
  readonly isComplete: boolean
  /** On the page that a notice opens, which shows every step at once. */
  readonly isEvent?: boolean
}): JSX.Element {
  const { notices, isComplete, isEvent = false } = props
  const network = useNetwork()
  const { patientAccounts } = useSession()
  const findName = useHelperNames(notices.length)
  const [hasAll, setAll] = useState(isEvent)
  const detailOf = (notice: OwnNotice): string => {
    const { timeMs, outageAtMs, account, disputed, clinician, staff } = notice
    const place = patientAccounts.filter((each) => toHex(each.account.id) === toHex(account))
    const names = new Set(staff.map(({ name, institution }) => name ?? institution))
    const actors = [...names].join(', ')
    const hospital = hospitalsOf(network, place)
    return [
      formatMoment(outageAtMs ?? timeMs),
      actors !== '' && text.said.by(actors),
      hospital !== actors && hospital,
      disputed && text.unconfirmed,
      ...nameRemarks(clinician ?? null),
    ]
      .filter(Boolean)
      .join(' · ')
  }
  return (
    <>
      {!isComplete && <Note tone="warning">{text.incomplete}</Note>}
      {notices.length === 0 && <Empty icon="shield" title={text.noNotices} />}
      <List>
        {notices.slice(0, hasAll ? undefined : FIRST_SHOWN).map((notice) => {
          const isEmergency =
            notice.kind === 'emergency.declared' || notice.kind === 'emergency.extended'
          return (
            <Row
              key={notice.id}
              icon={
                isEmergency
                  ? 'emergency'
                  : notice.kind === 'emergency.reviewed'
                    ? 'shield'
                    : 'people'
              }
              tone={isEmergency ? 'danger' : undefined}
              title={
                namedSentence(notice, network, findName) +
                (notice.outageAtMs === undefined ? '' : ` ${text.said.duringOutage}`) +
                (notice.hasOpenedSensitive ? ` ${text.said.sensitive}` : '')
              }
              detail={detailOf(notice)}
            >
              {notice.kind === 'emergency.declared' && !isEvent && (
                <Button kind="quiet" to="/activity">
                  {text.seeActivity}
                </Button>
              )}
            </Row>
          )
        })}
      </List>
      {!hasAll && notices.length > FIRST_SHOWN && (
        <Button onClick={() => setAll(true)}>{text.showAll}</Button>
      )}
    </>
  )
}
