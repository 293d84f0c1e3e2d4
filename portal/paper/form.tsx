/** A choice as the patient reads it, in English or Spanish, and what both officers' screens share. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { SteleError } from 'stele'
import type { PaperEffect, PaperProposal, Sharing } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/paper-staff.ts'
import { Choice } from '../ui/form.tsx'
import { UserError } from '../ui/states.tsx'
import * as spanish from './words.es.ts'
import * as english from './words.ts'
import './paper.css'

const LANGUAGES = [
  { value: 'en', label: 'English' },
  { value: 'es', label: 'Español' },
]

export function PaperForm(props: {
  readonly effect: PaperEffect
  readonly people: Sharing['people']
  readonly patient: PaperProposal['patient']
  /** The officer who signs beside her. Without one, the form has no lines to sign on. */
  readonly witness?: string
}): JSX.Element {
  const { effect, people, patient, witness } = props
  const { institution } = useNetwork()
  const { member } = useStaff()
  const [language, setLanguage] = useState('en')
  const words = language === 'es' ? spanish : english
  return (
    <>
      <div class="no-print">
        <Choice label={text.language} options={LANGUAGES} value={language} onChange={setLanguage} />
      </div>
      <div class="paper-form stack" lang={language}>
        <h2>{words.text.titles[effect.kind]}</h2>
        <p class="row-title">{words.patientWords(patient)}</p>
        {words.effectWords(effect, { people, institution }, member).map((paragraph, at) => (
          <p key={at}>{paragraph}</p>
        ))}
        {witness !== undefined && (
          <>
            <p>{words.text.canChange}</p>
            <p class="paper-signature">{words.text.signature}</p>
            <p class="paper-signature">{words.text.witness(witness)}</p>
          </>
        )}
      </div>
    </>
  )
}

/** The gateway has checked the choice, so the ledger refuses it only after a change since then. */
export function explainOvertaken(error: unknown): never {
  if (!(error instanceof SteleError) || error.code !== 'CLIENT_TX_FAILED') throw error
  throw new UserError(text.overtaken(String(error.details['result'])))
}
