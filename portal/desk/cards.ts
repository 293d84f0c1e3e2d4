/** The cards of the staff's patient page, in order. The gateway and the ledger check roles again. */
import type { ComponentType } from 'preact'
import { AskOfficerCard, CopyCard } from '../copy/desk-card.tsx'
import { PaperCard } from '../paper/desk-card.tsx'
import type { CardProps } from './card.ts'
import { DetailsCard } from './details-card.tsx'
import type { DeskRole } from './roles.ts'
import { TrailCard } from './trail/trail-card.tsx'
import { LostPhoneCard } from '../recovery/desk-card.tsx'
import { RepresentativesCard } from '../representatives/desk-card.tsx'
import { AttestationCard } from '../representatives/attestation-card.tsx'

interface DeskCard {
  readonly Card: ComponentType<CardProps>
  readonly roles: readonly DeskRole[]
  /** The others are shown only in English. */
  readonly isTranslated?: true
}

export const CARDS: readonly DeskCard[] = [
  { Card: DetailsCard, roles: ['privacy-officer', 'administrator', 'clerk'], isTranslated: true },
  { Card: TrailCard, roles: ['privacy-officer'], isTranslated: true },
  { Card: CopyCard, roles: ['privacy-officer'], isTranslated: true },
  { Card: PaperCard, roles: ['privacy-officer', 'administrator'] },
  { Card: AskOfficerCard, roles: ['administrator', 'clerk'], isTranslated: true },
  { Card: RepresentativesCard, roles: ['privacy-officer', 'administrator', 'clerk'] },
  { Card: AttestationCard, roles: ['privacy-officer', 'administrator'] },
  { Card: LostPhoneCard, roles: ['privacy-officer', 'administrator', 'clerk'] },
]
