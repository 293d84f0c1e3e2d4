/** The only screen of a hospital that has left the network. No node serves this page any more. */
import type { JSX } from 'preact'
import type { OwnDepartureNotice, PortalSettings } from 'stele/portal'
import { LanguageButtons } from '../app/language.tsx'
import { useSettings } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/departed.ts'
import { GuideLink } from '../ui/guide-link.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { OwnKeys } from './own-keys.tsx'

export default function Departed(): JSX.Element {
  const settings = useSettings()
  const { institutions, member, left } = settings
  const { name } = institutions.find((each) => each.member === member)!
  const { successor, hasPassedCodes } = left!
  return (
    <div class="frame">
      <header class="header">
        <div class="bar">
          <span class="brand">
            <img src="icon.svg" alt="" width={28} height={28} />
            {common.product}
          </span>
          <span class="person">{name}</span>
          <LanguageButtons look="quiet small" />
        </div>
      </header>
      <div class="main">
        <main>
          <Page title={text.title(name)} lead={text.lead}>
            {successor ? (
              <Successor successor={successor} hasPassedCodes={hasPassedCodes} />
            ) : (
              <NoSuccessor settings={settings} />
            )}
            <OwnKeys settings={settings} />
            <p>{text.noKeys(successor?.name)}</p>
            <p class="muted">{text.staff}</p>
          </Page>
        </main>
        <GuideLink guide="docs/patients/join.md#if-your-hospital-leaves" />
      </div>
    </div>
  )
}

function Successor({ successor, hasPassedCodes }: Required<OwnDepartureNotice>): JSX.Element {
  const { name, portal } = successor
  return (
    <Card title={text.keeps(name)}>
      <p>{text.choicesHold}</p>
      {hasPassedCodes ? (
        <p>{text.bringCode(name)}</p>
      ) : (
        <Note tone="warning">{text.codeNotPassed(name)}</Note>
      )}
      {portal === undefined ? (
        <p>{text.askForAddress(name)}</p>
      ) : (
        <a class="button primary" href={`${portal}/#${hasPassedCodes ? '/recover' : '/'}`}>
          {text.goTo(name)}
        </a>
      )}
    </Card>
  )
}

function NoSuccessor({ settings }: { readonly settings: PortalSettings }): JSX.Element {
  const others = settings.institutions.filter(
    ({ member, portal }) => member !== settings.member && portal !== undefined,
  )
  return (
    <Card title={text.noSuccessor}>
      <p>{text.meanwhile}</p>
      <div class="actions">
        {others.map(({ member, name, portal }) => (
          <a key={member} class="button" href={`${portal}/`}>
            {text.goTo(name)}
          </a>
        ))}
      </div>
    </Card>
  )
}
