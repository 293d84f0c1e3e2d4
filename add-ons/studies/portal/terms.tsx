/** A study's terms, for its researcher, its stewards and its patients. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Study, StudyCodeSet } from 'stele/portal'
import { usePlaces } from '../../../portal/sharing/sharer.ts'
import { text as words } from '../../../portal/text/add-ons/study-terms.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { Card, Facts } from '../../../portal/ui/page.tsx'
import { cohortLines, columnLines, indexLines, memberText, privacyText } from './sentences.ts'
import { modelLines, type Line } from './sentences.ts'
import './studies.css'

const CODES_AT_ONCE = 500

/** Its content is made only while it is open, because it can be thousands of lines. */
export function Disclosure(props: {
  readonly summary: string
  readonly children: () => ComponentChildren
}): JSX.Element {
  const [isOpen, setOpen] = useState(false)
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{props.summary}</summary>
      {isOpen && props.children()}
    </details>
  )
}

export function Lines({ lines }: { readonly lines: readonly Line[] }): JSX.Element {
  return (
    <ul class="study-lines">
      {lines.map(({ text, members }, at) => (
        <li key={at}>
          {text}
          {members?.[0] && <Lines lines={members} />}
        </li>
      ))}
    </ul>
  )
}

/** A set can have tens of thousands of codes, so the list grows on request. */
function Codes({ codes }: Pick<StudyCodeSet, 'codes'>): JSX.Element {
  const [shown, setShown] = useState(CODES_AT_ONCE)
  return (
    <>
      <Lines lines={codes.slice(0, shown).map((code) => ({ text: memberText(code) }))} />
      {shown < codes.length && (
        <Button onClick={() => setShown(shown + CODES_AT_ONCE)}>
          {words.moreCodes(codes.length - shown)}
        </Button>
      )}
    </>
  )
}

export function Members({ name, codes, except = [] }: StudyCodeSet): JSX.Element {
  return (
    <>
      <Disclosure summary={words.members(name, codes.length)}>
        {() => <Codes codes={codes} />}
      </Disclosure>
      {except.length > 0 && (
        <Disclosure summary={words.excepted(name, except.length)}>
          {() => <Codes codes={except} />}
        </Disclosure>
      )}
    </>
  )
}

/** Whose records the study reads, what it takes from them, and how that is protected. */
export function Selection({ study }: { readonly study: Study }): JSX.Element {
  const parts = [
    [words.index, indexLines(study)],
    [words.cohort, cohortLines(study)],
    [words.columns, columnLines(study)],
    [words.model, modelLines(study)],
  ] as const
  const sets = study.codeSets?.map((each) => <Members key={each.name} {...each} />) ?? []
  return (
    <div class="study-terms">
      <Facts
        items={[
          ...parts
            .filter(([, lines]) => lines.length > 0)
            .map(([label, lines]) => [label, <Lines key={label} lines={lines} />] as const),
          ...(sets.length > 0 ? [[words.codeSets, sets] as const] : []),
          [words.privacy, privacyText(study)],
        ]}
      />
    </div>
  )
}

export function Terms({ study }: { readonly study: Study }): JSX.Element {
  const places = usePlaces()
  return (
    <Card title={words.title}>
      <div class="study-terms">
        <Facts
          items={[
            [words.description, study.description],
            [words.purpose, words.purposes[study.purpose]],
            [words.sites, places(study.sites)],
            [words.wait, words.days(study.waitDays)],
            ...(study.reward ? [[words.reward, words.coins(study.reward.coins)] as const] : []),
          ]}
        />
      </div>{' '}
      <Selection study={study} />
    </Card>
  )
}
