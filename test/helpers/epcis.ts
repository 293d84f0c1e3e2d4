// Small EPCIS documents, and generators of GS1 identifiers.
import fc from 'fast-check'
import { checkDigit } from '../../interop/gs1/elements.ts'

export const CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'
export const SET_82 = `!"%&'()*+,-./0123456789:;<=>?ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz`

export const jsonBytes = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))

export const epcisDocument = (events: readonly unknown[], prefixes: object = {}): Buffer =>
  jsonBytes({
    '@context': [CONTEXT, prefixes],
    type: 'EPCISDocument',
    schemaVersion: '2.0',
    creationDate: '2026-03-01T12:00:00Z',
    epcisBody: { eventList: events },
  })

export const objectEvent = (fields: object = {}): Record<string, unknown> => ({
  type: 'ObjectEvent',
  eventTime: '2026-03-01T13:00:00+01:00',
  eventTimeZoneOffset: '+01:00',
  action: 'OBSERVE',
  epcList: ['urn:epc:id:sgtin:9506000.013435.S1'],
  ...fields,
})

export const keyOf = (length: number): fc.Arbitrary<string> =>
  fc
    .string({
      unit: fc.constantFrom(...'0123456789'),
      minLength: length - 1,
      maxLength: length - 1,
    })
    .map((digits) => digits + checkDigit(digits))

export const lotOrSerial = fc.string({
  unit: fc.constantFrom(...SET_82),
  minLength: 1,
  maxLength: 20,
})

export const percentEncode = (text: string, characters: RegExp): string =>
  text.replaceAll(characters, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`)
