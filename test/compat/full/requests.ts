/** The requests that both fill the fixture and read it again. All data is made up. */
import assert from 'node:assert/strict'
import { importJWK, SignJWT } from 'jose'
import { exchange, framed } from '../../helpers/clients/mllp.ts'
import type { Fixture } from './open.ts'

export const GTIN = '09521004000014'
export const ORDER = 'urn:epcglobal:cbv:bt:9521001000000:PO-1'
export const DISPENSED_PACK = `(01)${GTIN}(17)601231(10)LOT-A(21)A1`
export const BACKUP_PASSPHRASE = ['--passphrase-file', 'backup.pass']

export const weightOf = (patient: string, id: string, value: number, code = '29463-7') => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  subject: { reference: `Patient/${patient}` },
  code: { coding: [{ system: 'http://loinc.org', code }] },
  effectiveDateTime: '2026-03-01',
  valueQuantity: { value, unit: 'kg' },
})

/** Sends a potassium result over MLLP, which enrols its patient. Each version has the same time. */
export async function sendResult({ mllpPort }: Fixture, value: string): Promise<void> {
  const message = [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20260301090000+0000||ORU^R01^ORU_R01|RESULT-${value}|P|2.5.1`,
    'PID|1||cara^^^City&2.999.1&ISO^MR||Lindgren',
    'OBR|1||K-1|2823-3^Potassium^LN|||20260301080000+0000||||||||||||||||||F',
    `OBX|1|NM|2823-3^Potassium^LN||${value}|mmol/L^^UCUM|||||F`,
  ].join('\r')
  const [answer] = await exchange(mllpPort, framed(message))
  assert.equal(answer.code, 'AA', answer.text)
}

/** Asks for a token as the registered laboratory, with an assertion that lasts five minutes. */
export async function requestToken(
  fixture: Fixture,
  jti: string,
  { client = 'lab', scope = 'system/Observation.rs' } = {},
) {
  const url = new URL('/auth/token', fixture.gateway(1).fhir).href
  const exp = Math.floor(Date.now() / 1000) + 300
  const assertion = await new SignJWT({ iss: client, sub: client, aud: url, jti, exp })
    .setProtectedHeader({ alg: 'ES384' })
    .sign(await importJWK(fixture.notes.labKey, 'ES384'))
  const body = new URLSearchParams({
    grant_type: 'client_credentials',
    client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
    client_assertion: assertion,
    scope,
  })
  return (await fetch(url, { method: 'POST', body })).json()
}

/** Asks the Beacon how many people carry the allele at a position. */
export async function askBeacon(fixture: Fixture, start: number) {
  const query = `referenceName=2&start=${start}&referenceBases=G&alternateBases=C&assemblyId=GRCh38`
  const path = `/beacon/g_variants?${query}&filters=DUO:0000006&requestedGranularity=count`
  return (await (await fixture.fhir('GET', path)).json()).info
}
