/** The cards that other screens put on Home. Each renders nothing unless it has something to say. */
import type { FunctionComponent, JSX } from 'preact'
import { EmergencyQuestion } from '../emergency/question.tsx'
import { LockedHelpers } from '../family/locked-helpers.tsx'
import { MailPrompt } from '../mail/cards.tsx'
import { OutageCard } from '../outage/home-card.tsx'
import { ContactRequests } from '../recovery/contact-requests.tsx'
import { AfterRecovery, ReplacedKeys } from '../recovery/home-card.tsx'
import { OwnAppointments } from '../representatives/own-appointments.tsx'
import { ContactVetoes } from '../representatives/contact-vetoes.tsx'
import { ContactCard } from './contacts.tsx'

/** These need an answer, and stand above the summary. The most urgent comes first. */
const ATTENTION: readonly FunctionComponent[] = [
  ReplacedKeys,
  ContactRequests,
  ContactVetoes,
  AfterRecovery,
  LockedHelpers,
  OwnAppointments,
  EmergencyQuestion,
]

/** These can wait, and stand at the foot of the page. */
const SUGGESTIONS: readonly FunctionComponent[] = [ContactCard, OutageCard, MailPrompt]

const renderCards = (cards: readonly FunctionComponent[]): JSX.Element => (
  <>
    {cards.map((Card, at) => (
      <Card key={at} />
    ))}
  </>
)

export const Attention = (): JSX.Element => renderCards(ATTENTION)
export const Suggestions = (): JSX.Element => renderCards(SUGGESTIONS)
