/** Maps the patient, and the people, devices and organizations that take part in care. */
import { isFillerDate } from '../../clinical/death.ts'
import { groupExtension, type StatedGroup } from '../us-core.ts'
import { concept, concepts, genderOf, identifiers, isEmpty } from './datatypes.ts'
import type { Fields, Reference } from './output.ts'
import { lookUp, resource, type Scope } from './scope.ts'
import { dateOf, dateTime, mapPeriod } from './time.ts'
import { all, attribute, children, first, textOf, type Element } from './xml.ts'

const NAME_USES = { L: 'official', C: 'official', P: 'nickname', A: 'nickname' }
const ADDRESS_USES = { H: 'home', HP: 'home', HV: 'home', WP: 'work', TMP: 'temp', BAD: 'old' }
const TELECOM_USES = { ...ADDRESS_USES, MC: 'mobile' }
const SCHEMES = { tel: 'phone', fax: 'fax', mailto: 'email', sms: 'sms', http: 'url', https: 'url' }

function texts(element: Element, path: string): string[] {
  return all(element, path).flatMap((part) => textOf(part) ?? [])
}

function names(scope: Scope, person: Element | undefined): Fields[] {
  return all(person, 'name').flatMap((name) => {
    if (textOf(name) === undefined) return []
    return {
      use: lookUp(NAME_USES, name.attributes['use']),
      text: children(name).length === 0 ? textOf(name) : undefined,
      family: texts(name, 'family').join(' '),
      given: texts(name, 'given'),
      prefix: texts(name, 'prefix'),
      suffix: texts(name, 'suffix'),
      period: { end: mapPeriod(scope, first(name, 'validTime')).end },
    }
  })
}

function addresses(role: Element | undefined): Fields[] {
  return all(role, 'addr').flatMap((address) => {
    if (textOf(address) === undefined) return []
    return {
      use: lookUp(ADDRESS_USES, address.attributes['use']),
      text: children(address).length === 0 ? textOf(address) : undefined,
      line: texts(address, 'streetAddressLine'),
      city: texts(address, 'city')[0],
      district: texts(address, 'county')[0],
      state: texts(address, 'state')[0],
      postalCode: texts(address, 'postalCode')[0],
      country: texts(address, 'country')[0],
    }
  })
}

function telecoms(role: Element | undefined): Fields[] {
  return all(role, 'telecom').flatMap(({ attributes: { value = '', use } }) => {
    const scheme = /^([a-z]+):/i.exec(value)?.[1]?.toLowerCase()
    const system = lookUp(SCHEMES, scheme) ?? 'other'
    const keepsScheme = system === 'url' || system === 'other'
    const address = keepsScheme ? value : value.slice(scheme!.length + 1).trim()
    return address === '' ? [] : { system, value: address, use: lookUp(TELECOM_USES, use) }
  })
}

function readGroups(person: Element | undefined, name: string): StatedGroup[] {
  return [...all(person, name), ...all(person, `sdtc:${name}`)].map((each) => ({
    code: each.attributes['code'],
    text: each.attributes['displayName'] ?? textOf(first(each, 'originalText')),
  }))
}

/** Maps the patient. The resource gets no security label, which would restrict her whole chart. */
export function mapPatient(scope: Scope, role: Element): Fields {
  const person = first(role, 'patient')
  const died = dateTime(scope, first(person, 'sdtc:deceasedTime'))
  const isDead = lookUp(
    { true: true, false: false },
    attribute(person, 'sdtc:deceasedInd', 'value'),
  )
  return {
    resourceType: 'Patient',
    extension: [
      groupExtension('race', readGroups(person, 'raceCode')),
      groupExtension('ethnicity', readGroups(person, 'ethnicGroupCode')),
    ],
    identifier: identifiers(role),
    name: names(scope, person),
    telecom: telecoms(role),
    gender: genderOf(person),
    birthDate: dateOf(scope, first(person, 'birthTime')),
    ...(died === undefined || isFillerDate(died)
      ? { deceasedBoolean: isDead }
      : { deceasedDateTime: died }),
    address: addresses(role),
    maritalStatus: concept(scope, first(person, 'maritalStatusCode')),
    contact: all(person, 'guardian').flatMap((guardian) => {
      const contact = {
        name: names(scope, first(guardian, 'guardianPerson'))[0],
        telecom: telecoms(guardian),
        address: addresses(guardian)[0],
      }
      if (isEmpty(contact)) return []
      return {
        relationship: [{ text: 'Guardian' }, ...concepts(scope, guardian, 'code')],
        ...contact,
      }
    }),
    communication: all(person, 'languageCommunication').flatMap((each) => {
      const code = attribute(each, 'languageCode', 'code')
      if (code === undefined) return []
      const isTag = /^[a-z]{2}(?:-[A-Z]{2})?$/.test(code)
      return {
        language: isTag ? { coding: [{ system: 'urn:ietf:bcp:47', code }] } : { text: code },
        preferred: lookUp({ true: true, false: false }, attribute(each, 'preferenceInd', 'value')),
      }
    }),
  }
}

/** Adds an Organization, and returns its reference. One without a name or an id is left out. */
export function addOrganization(scope: Scope, element: Element | undefined): Reference | undefined {
  const fields = { identifier: identifiers(element), name: textOf(first(element, 'name')) }
  if (isEmpty(fields)) return undefined
  // FHIR forbids the use `home` for an organization.
  const notHome = (each: Fields): Fields =>
    each['use'] === 'home' ? { ...each, use: undefined } : each
  const telecom = telecoms(element).map(notHome)
  const address = addresses(element).map(notHome)
  return scope.output.addOnce(resource(scope, 'Organization', { ...fields, telecom, address }))
}

/** Adds a Practitioner, and returns its reference. One without a name is left out. */
export function addPractitioner(scope: Scope, role: Element | undefined): Reference | undefined {
  const name = names(scope, first(role, 'assignedPerson'))
  if (isEmpty(name)) return undefined
  const fields = { identifier: identifiers(role), name, telecom: telecoms(role) }
  const address = addresses(role)
  return scope.output.addOnce(resource(scope, 'Practitioner', { ...fields, address }))
}

/** A reference by name alone, which needs no record and no scope. */
export function nameReference(role: Element | undefined): Fields | undefined {
  const name = first(role, 'assignedPerson/name')
  if (name === undefined) return undefined
  const parts = ['prefix', 'given', 'family'].flatMap((part) => texts(name, part))
  const display = parts.join(' ') || textOf(name)
  return display === undefined ? undefined : { display }
}

/** Adds the person of each `performer`, or else the organization, and returns the references. */
export function addPerformers(scope: Scope, element: Element): Reference[] {
  return all(element, 'performer/assignedEntity').flatMap(
    (role) =>
      addPractitioner(scope, role) ??
      addOrganization(scope, first(role, 'representedOrganization')) ??
      [],
  )
}

/** The authors of the document: people, software and their organizations. */
export function addAuthors(scope: Scope, document: Element): Reference[] {
  const authors = all(document, 'author/assignedAuthor').flatMap((role) => {
    const deviceName = all(role, 'assignedAuthoringDevice/*')
      .filter((each) => /^(?:manufacturerModel|software)Name$/.test(each.name) && textOf(each))
      .map((each) => ({ name: textOf(each), type: 'other' }))
    const device = resource(scope, 'Device', { identifier: identifiers(role), deviceName })
    return [
      deviceName.length > 0 ? scope.output.addOnce(device) : addPractitioner(scope, role),
      addOrganization(scope, first(role, 'representedOrganization')),
    ].filter((author) => author !== undefined)
  })
  return [...new Map(authors.map((author) => [author.reference, author])).values()]
}
