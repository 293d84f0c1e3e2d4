// Finds the model's own words in the product's text.
import { DOSES, HOME_DRUGS } from './model/dispensary.ts'
import { BIOPSIES, LESIONS, NORMAL, SCANS, SITES } from './model/findings.ts'
import { ANTIBIOTICS, CULTURES, ORGANISMS, STAINS } from './model/microbiology.ts'
import { DRUGS as ORDERED_DRUGS } from './model/orders.ts'
import { STUDY } from './model/radiology.ts'
import { ISOLATIONS, OPERATIONS } from './model/registration.ts'
import { DRUGS as WARD_DRUGS } from './model/wards.ts'

const nameOf = (coded) => coded.split('^')[1]
const anyOf = (...lists) => new RegExp(`\\b(?:${lists.flat().join('|')})\\b`, 'g')
const lesions = ['lesion', ...Object.values(LESIONS).flat()].map((name) => `${name} of \\d+ mm`)
const dosed = Object.values(DOSES).map(({ drug }) => drug)

const PATTERNS = {
  study: anyOf(SCANS, BIOPSIES, CULTURES, nameOf(STUDY)),
  site: anyOf(SITES),
  finding: anyOf(lesions, NORMAL, STAINS),
  organism: anyOf(ORGANISMS),
  antibiotic: anyOf(ANTIBIOTICS),
  verdict: anyOf('Susceptible', 'Resistant', 'S', 'R'),
  drug: anyOf([...HOME_DRUGS, ...ORDERED_DRUGS, ...WARD_DRUGS, ...dosed].map(nameOf)),
  operation: anyOf(OPERATIONS.map(nameOf)),
  isolation: anyOf(ISOLATIONS),
}

/** The different words of one kind in a text. */
export const wordsIn = (kind, text) => [...new Set(text.match(PATTERNS[kind]))]

/** Each word of one kind, with the text before it and after it. */
export const placesOf = (kind, text) =>
  Array.from(text.matchAll(PATTERNS[kind]), ({ 0: word, index }) => ({
    word,
    before: text.slice(0, index),
    after: text.slice(index + word.length),
  }))

/** What a reader takes a finding to be about: the last word of that kind before it. */
export const lastIn = (kind, text) => text.match(PATTERNS[kind])?.at(-1)
