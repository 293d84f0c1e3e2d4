/** Says how to reach each of the patient's hospitals. */
import type { JSX } from 'preact'
import type { HospitalContact, PortalInstitution, PortalSettings } from 'stele/portal'
import { fetchJson, type Network } from '../app/network.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/home-cards.ts'
import { Icon } from '../ui/icon.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

/** Each hospital's own portal publishes its contact. */
async function readContact(
  { settings }: Network,
  { member, portal }: PortalInstitution,
): Promise<HospitalContact> {
  if (member === settings.member) return settings.contact ?? {}
  if (portal === undefined) return {}
  const { phone, url } = (await fetchJson<PortalSettings>(`${portal}/settings.json`)).contact ?? {}
  // Another member's answer becomes a link on this page, so only these forms are taken.
  return {
    ...(typeof phone === 'string' && /^[\d +().-]+$/.test(phone) && { phone }),
    ...(typeof url === 'string' && url.startsWith('https://') && { url }),
  }
}

function Hospital({ member }: { readonly member: number }): JSX.Element {
  const network = useNetwork()
  const hospital = network.institution(member)
  const { value, error } = useLoad(() => readContact(network, hospital), [member])
  const { phone, url } = value ?? {}
  const { contact } = text
  return (
    <div class="stack tight">
      <p class="row-title">{hospital.name}</p>
      {error !== undefined && <p class="muted">{contact.unread}</p>}
      {value && !phone && !url && <p class="muted">{contact.none}</p>}
      {(phone ?? url) && (
        <div class="actions">
          {phone && (
            <a
              class="button"
              href={`tel:${phone.replace('(0)', '').replaceAll(/[^\d+]/g, '')}`}
              aria-label={`${contact.call(phone)}: ${hospital.name}`}
            >
              <Icon name="phone" />
              {contact.call(phone.replaceAll(' ', '\u00A0'))}
            </a>
          )}
          {url && (
            <a
              class="button"
              href={url}
              target="_blank"
              rel="noreferrer"
              aria-label={`${contact.website}: ${hospital.name}`}
            >
              {contact.website}
            </a>
          )}
        </div>
      )}
    </div>
  )
}

export function HospitalContacts(): JSX.Element {
  const { institution } = useNetwork()
  // The successor of a hospital that has left takes its patients' calls.
  const members = new Set(
    useSession().patientAccounts.map(({ member }) => institution(member).member),
  )
  return (
    <>
      {[...members].map((member) => (
        <Hospital key={member} member={member} />
      ))}
    </>
  )
}

export const ContactCard = (): JSX.Element => (
  <Card title={text.contact.title} lead={text.contact.lead}>
    <HospitalContacts />
  </Card>
)
