// Small EPCIS documents, and generators of GS1 identifiers.
import * as fc from 'fast-check'
import { checkDigit } from '../../../add-ons/drugs/interop/gs1/elements.ts'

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

/** An EPCIS 1.2 document with the header that US trading partners send. */
export const xmlDocument = (events: string): string => `<?xml version="1.0" encoding="UTF-8"?>
<epcis:EPCISDocument xmlns:epcis="urn:epcglobal:epcis:xsd:1" schemaVersion="1.2"
  xmlns:cbvmda="urn:epcglobal:cbv:mda" xmlns:a="https://a.example/"
  xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xmlns:sbdh="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">
<EPCISHeader>
  <sbdh:StandardBusinessDocumentHeader><sbdh:HeaderVersion>1.0</sbdh:HeaderVersion>
  </sbdh:StandardBusinessDocumentHeader>
  <extension><EPCISMasterData><VocabularyList><Vocabulary type="urn:epcglobal:epcis:vtype:Location">
    <VocabularyElementList><VocabularyElement id="urn:epc:id:sgln:9521004.00000.0">
      <attribute id="urn:epcglobal:cbv:mda#name">Maker &amp; Co</attribute>
    </VocabularyElement></VocabularyElementList>
  </Vocabulary></VocabularyList></EPCISMasterData></extension>
</EPCISHeader>
<EPCISBody><EventList>${events}</EventList></EPCISBody>
</epcis:EPCISDocument>`

export const xmlEvent = (fields: string, type = 'ObjectEvent'): string =>
  `<${type}><eventTime>2026-03-01T13:00:00+01:00</eventTime>
  <eventTimeZoneOffset>+01:00</eventTimeZoneOffset>${fields}</${type}>`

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
