/** What a person reads of a CDA document: its header, and the narrative of each section. */
import { distinct, type Json } from '../../clinical/json.ts'
import { dateWords } from '../../clinical/values.ts'
import { allNamed, tag, tagsIn, wordsIn, type Tag } from './tree.ts'
import type { DocumentWords } from './words.ts'

const SOCIAL_SECURITY = '2.16.840.1.113883.4.1'

export const tagsAt = (from: Tag, path: string): Tag[] =>
  path
    .split('.')
    .reduce((found, step) => found.flatMap(tagsIn).filter(({ name }) => name === step), [from])

function dayOf(time: Tag): string {
  const [, year, month, day] = /^(\d{4})(\d\d)?(\d\d)?/.exec(time.attributes['value'] ?? '') ?? []
  return [year, month, day].filter(Boolean).join('-')
}

const timeWords = (time: Tag): string =>
  time.attributes['value'] ? dateWords(dayOf(time)) : tagsIn(time).map(timeWords).join(' – ')

const namesIn = (from: Tag): string[] =>
  [...allNamed(from, 'name'), ...allNamed(from, 'softwarename')].map(nameWords)
const nameWords = ({ parts }: Tag): string =>
  parts.map(wordsIn).join(' ').replace(/\s+/g, ' ').trim()

function sectionsOf(from: Tag): Tag[] {
  return [
    ...tagsAt(from, 'title').map(({ parts }) => tag('h3', parts)),
    ...tagsAt(from, 'text'),
    ...tagsAt(from, 'component.section').flatMap(sectionsOf),
  ]
}

/** Whom the header names, in the form of FHIR Patients. */
export const cdaPatients = (document: Tag): Json[] =>
  tagsAt(document, 'recordtarget.patientrole.patient').map((patient) => ({
    name: tagsAt(patient, 'name').map((name) => ({
      text: nameWords(name),
      given: tagsAt(name, 'given').map(nameWords),
      family: tagsAt(name, 'family').map(nameWords).join(' '),
    })),
    birthDate: tagsAt(patient, 'birthtime').map(dayOf)[0],
  }))

export function cdaPage(document: Tag, words: DocumentWords): Tag {
  const at = (path: string): Tag[] => tagsAt(document, path)
  const patient = 'recordtarget.patientrole'
  const ids = at(`${patient}.id`).filter(({ attributes }) => attributes['root'] !== SOCIAL_SECURITY)
  const header = [
    [words.patient, at(`${patient}.patient.name`).map(nameWords)],
    [words.born, at(`${patient}.patient.birthtime`).map(timeWords)],
    [words.number, ids.map(({ attributes }) => attributes['extension'] ?? '')],
    [words.date, at('effectivetime').map(timeWords)],
    [words.visit, at('componentof.encompassingencounter.effectivetime').map(timeWords)],
    [words.author, at('author').flatMap(namesIn)],
    [words.signer, at('legalauthenticator').flatMap(namesIn)],
    [words.custodian, at('custodian').flatMap(namesIn)],
  ] as const
  const rows = header
    .filter(([, values]) => values.some(Boolean))
    .map(([label, values]) =>
      tag('tr', [tag('th', [label]), tag('td', [distinct(values).join(', ')])]),
    )
  const body = at('component.structuredbody').flatMap(sectionsOf)
  return tag('div', [...sectionsOf(document), tag('table', rows), ...body])
}
