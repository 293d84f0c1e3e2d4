// Attestations and the proofs made from them, with the real library.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { withLibrary } from '#bbs'
import {
  newChallenge,
  readChallenge,
  readProof,
  writeProof,
} from '../../add-ons/record-proofs/client/format.ts'
import { verifyRecordProof } from '../../add-ons/record-proofs/client/verify.ts'
import {
  describeCoverage,
  describeStatement,
  parseStatement,
} from '../../client/portal/statement-words.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import {
  attest,
  attestationParams,
  blindRequest,
  holderSecret,
  knowsSecret,
  scalarOf,
} from '../../privacy/record-proofs/attestation.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { present, termsOf, verifyPresentation } from '../../privacy/record-proofs/presentation.ts'
import {
  dateNumber,
  dayOf,
  fixedPoint,
  rangeOf,
  topicOf,
} from '../../privacy/record-proofs/statement.ts'
import { issuerKeys } from '../../privacy/credentials/keys.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const SEEDED = { seed: 29, numRuns: 300 }

const filled = (byte) => new Uint8Array(32).fill(byte)
const day = dayOf(Date.parse('2026-03-10'))
const issue = { chain: filled(1), member: 2, day }
const { secretKey, publicKey } = issuerKeys(filled(3)).attestation
const secret = holderSecret(filled(4))
const account = filled(5)
const request = blindRequest(secret, account)
const HBA1C = 'HbA1c under 6.5 % in the last 90 days'

const ask = (words) => readChallenge(newChallenge(parseStatement(words)))
const attested = ({ statement }, value, greatest = value) =>
  attest(secretKey, request, { ...issue, topic: topicOf(statement), value, greatest })
const verify = (proof, challenge, other = {}) =>
  verifyPresentation(proof, challenge, { ...issue, publicKey, nowMs: day * DAY_MS, ...other })
function meets(words, value, on = day) {
  const { min, max } = rangeOf(parseStatement(words), on)
  return min <= value && value < max
}

t.test('an age counts from the birthday', async (t) => {
  const isAdult = (born, on) => meets('over 18', dateNumber(born), dayOf(Date.parse(on)))
  t.ok(isAdult('2008-03-10', '2026-03-10'))
  t.notOk(isAdult('2008-03-11', '2026-03-10'))
  t.notOk(isAdult('2008-02-29', '2026-02-28'))
  t.ok(isAdult('2008-02-29', '2026-03-01'))
  t.notOk(isAdult('2010-03-01', '2028-02-29'))
  t.notOk(isAdult('2008', '2026-12-30'), 'a year alone counts as its last day')
  t.notOk(isAdult('2008-03', '2026-03-30'))
  t.ok(isAdult('2008-03', '2026-04-01'))
})

t.test('a range compares as the numbers do', async (t) => {
  t.notOk(meets(HBA1C, fixedPoint(6.5)))
  t.ok(meets(HBA1C, fixedPoint(6.499999)))
  const near = fc.constantFrom(0, 1e-7, -1e-7, 5e-5, -5e-5, 1e-4, -1e-4, 3, -3)
  const property = fc.property(fc.integer({ min: -1e8, max: 1e8 }), near, (whole, offset) => {
    const limit = whole / 1e4
    const value = whole / 1e4 + offset
    const holds = (range) => meets(`1-8 ${range} g in 9 days`, fixedPoint(value))
    return (
      holds(`under ${limit}`) === value < limit &&
      holds(`over ${limit}`) === value > limit &&
      holds(`between ${limit} and ${limit}`) === (value === limit)
    )
  })
  await t.resolves(fc.assert(property, SEEDED))
})

t.test('statements in words', async (t) => {
  const said = (words) => describeStatement(parseStatement(words))
  t.equal(
    said('hba1c under 6.5% in 90 days'),
    'Newest HbA1c result under 6.5 %, from the last 90 days',
  )
  t.match(
    said('6690-2 between 4 and 11 10*3/uL in 1 day'),
    'LOINC 6690-2 result between 4 and 11 10*3/uL,',
  )
  t.equal(said('vaccinated with 207, 208'), 'Vaccinated with one of these products: 207, 208')
  t.equal(said('vaccinated against covid-19'), 'Vaccinated against COVID-19')
  const bad = [
    '',
    'over 0',
    'over 151',
    'vaccinated against x',
    'vaccinated with x',
    'sugar under 5 g in 9 days',
    'BMI under 25 in 9 days',
    'BMI under 1.00001 g in 9 days',
    'BMI between 9 and 8 g in 9 days',
    'BMI between 9 g in 9 days',
    'BMI over 8 and 9 g in 9 days',
  ]
  for (const words of bad)
    t.throws(() => parseStatement(words), { code: 'FACT_INPUT_INVALID' }, words)
  t.throws(() => parseStatement('over 151'), /years must be from 1 to 150/)
})

t.test('only all the codes of a test earn its name, and the codes are said', async (t) => {
  const whole = parseStatement(HBA1C)
  t.match(
    describeCoverage(whole),
    /^It covers LOINC 4548-4, .*17856-6.*; SNOMED CT 43396009.* to %/,
  )
  t.notMatch(describeCoverage(whole), 'other codes for')
  const { otherCodes } = whole.value
  const said = (codes) => {
    const statement = { ...whole, value: { ...whole.value, otherCodes: codes } }
    return `${describeStatement(statement)}. ${describeCoverage(statement)}`
  }
  t.match(said(otherCodes.toReversed()), /^Newest HbA1c result/)
  t.match(said(otherCodes.slice(1)), /^Newest LOINC 4548-4, .*There are other codes for HbA1c/)
  t.match(said(otherCodes.with(0, otherCodes[1])), /^Newest LOINC/, 'one code twice')
  t.notMatch(said([...otherCodes, '718-7']), 'HbA1c')
  t.equal(describeCoverage(parseStatement('over 18')), undefined)
})

t.test('a challenge is read after a mail program has wrapped it', async (t) => {
  const challenge = newChallenge(parseStatement('HbA1c under 6.5 % in the last 90 days'))
  const wrapped = challenge.replaceAll(/.{30}(?=.)/g, '$&\r\n')
  for (const text of [wrapped, `Please answer:\n${wrapped}\nThank you`, `${challenge}\nThanks`])
    t.same(readChallenge(text), readChallenge(challenge))
})

t.test('text that is no proof gets a typed refusal', async (t) => {
  t.throws(() => readProof('a'.repeat(600_000)), { code: 'PROOF_FACT_TOO_LARGE' })
  t.throws(() => readChallenge(newChallenge(parseStatement('over 18')).slice(0, -4)), {
    code: 'FACT_INPUT_INVALID',
  })
  const codes = (await fc.sample(fc.oneof(fc.base64String(), fc.string()), SEEDED)).map((text) => {
    try {
      return readProof(`stele-proof-1.${text}`)
    } catch ({ code }) {
      return code
    }
  })
  t.strictSame([...new Set(codes)], ['PROOF_FACT_MALFORMED'])
})

t.test('the issuer signs only a commitment to the secret alone', LONG, async (t) => {
  t.ok(knowsSecret(request, account))
  t.notOk(knowsSecret(request, filled(6)), "another account's request")
  const shifted = new Map([
    [0, secret],
    [2, scalarOf(1)],
  ])
  const commitment = withLibrary((bbs) =>
    bbs.bbsCommitMsgsConstantTime(shifted, attestationParams(), false),
  )
  t.notOk(knowsSecret({ ...request, commitment }, account), 'one that would change the value')
  t.notOk(knowsSecret({ ...request, commitment: new Uint8Array(48).fill(7) }, account))
})

t.test('a range proof holds for its own statement and challenge only', LONG, async (t) => {
  const challenge = ask(HBA1C)
  const attestation = attested(challenge, fixedPoint(6.4999))
  const proof = present(challenge, attestation, { secret, publicKey })
  t.doesNotThrow(() => verify(proof, challenge, { nowMs: (day + 3) * DAY_MS - 1 }))
  t.throws(() => verify(proof, challenge, { nowMs: (day + 3) * DAY_MS }), {
    code: 'PROOF_FACT_EXPIRED',
  })
  t.throws(() => verify(proof, challenge, { nowMs: (day - 2) * DAY_MS }), {
    code: 'PROOF_FACT_EXPIRED',
  })
  const INVALID = { code: 'PROOF_FACT_INVALID' }
  t.throws(() => verify(proof, ask(HBA1C)), INVALID, 'moved to another challenge')
  for (const words of [HBA1C.replace('6.5', '6'), HBA1C.replace('90', '30')])
    t.throws(
      () => verify(proof, { ...challenge, statement: parseStatement(words) }),
      INVALID,
      words,
    )
  const oneCode = { ...challenge, statement: parseStatement(HBA1C.replace('HbA1c', '4548-4')) }
  t.throws(
    () => present(challenge, attested(oneCode, fixedPoint(6)), { secret, publicKey }),
    { code: 'FACT_ATTESTATION_INVALID' },
    'an attestation of one code proves nothing of the others',
  )

  const failing = attested(challenge, fixedPoint(6.5))
  const prove = (from, key = secret) => present(challenge, from, { secret: key, publicKey })
  t.throws(() => prove(failing), { code: 'FACT_STATEMENT_FALSE' })
  t.throws(() => prove({ ...failing, value: attestation.value }), {
    code: 'FACT_ATTESTATION_INVALID',
  })
  t.throws(() => prove(attestation, holderSecret(filled(9))), { code: 'FACT_ATTESTATION_INVALID' })
})

t.test('a proof of release 0.5.0 holds, and says its one code', LONG, async (t) => {
  const file = new URL('../compat/664b2f58/record-proof.json', import.meta.url)
  const made = JSON.parse(readFileSync(file, 'utf8'))
  const challenge = readChallenge(made.challenge)
  const options = { chain: fromHex(made.chain), challenge, nowMs: made.nowMs }
  const { statement } = await verifyRecordProof(made.proof, options)
  t.equal(
    describeStatement(statement),
    'Newest LOINC 4548-4 result under 6.5 %, from the last 90 days',
  )
  t.match(
    describeCoverage(statement),
    'It covers only LOINC 4548-4. There are other codes for HbA1c.',
  )
  const widened = { ...challenge, statement: parseStatement(HBA1C) }
  await t.rejects(verifyRecordProof(made.proof, { ...options, challenge: widened }), {
    code: 'PROOF_FACT_OTHER_CHALLENGE',
  })
  const changed = writeProof({ ...readProof(made.proof), challenge: widened })
  await t.rejects(verifyRecordProof(changed, { ...options, challenge: widened }), {
    code: 'PROOF_FACT_INVALID',
  })
})

t.test('a prover that skips its own checks convinces nobody', LONG, async (t) => {
  const challenge = ask(HBA1C)
  const { signature } = attested(challenge, fixedPoint(5), fixedPoint(9))
  const { revealed, bounds, equalities, context } = termsOf(challenge, issue)
  const forge = (signed, ranges, links) =>
    withLibrary((bbs) =>
      bbs.generateCompositeProofG1WithDeconstructedProofSpec(
        [
          bbs.generatePoKBBSSignatureProverStatementConstantTime(
            attestationParams(topicOf(challenge.statement)),
            revealed,
            false,
          ),
          ...ranges,
        ],
        links,
        [],
        [
          bbs.generatePoKBBSSignatureWitnessConstantTime(
            signature,
            new Map([
              [0, secret],
              [2, scalarOf(fixedPoint(5))],
              [3, scalarOf(fixedPoint(signed))],
            ]),
            false,
          ),
          ...ranges.map(() => bbs.generateBoundCheckBppWitness(scalarOf(fixedPoint(5)))),
        ],
        context,
      ),
    )
  const INVALID = { code: 'PROOF_FACT_INVALID' }
  t.throws(() => verify(forge(5, bounds, equalities), challenge), INVALID, 'a changed value')
  t.throws(
    () => verify(forge(9, bounds, equalities), challenge),
    INVALID,
    'a range of another value',
  )
  t.throws(() => verify(forge(9, [], []), challenge), INVALID, 'no range')
  const ofTheLeast = withLibrary((bbs) =>
    bbs.generateWitnessEqualityMetaStatement(
      new Set([
        [0, 2],
        [1, 0],
      ]),
    ),
  )
  t.throws(() => verify(forge(9, bounds, [ofTheLeast]), challenge), INVALID, 'the better report')
})

t.test('a statement must hold for both reports of one result', LONG, async (t) => {
  const prove = (range) => {
    const challenge = ask(`HbA1c ${range} % in the last 90 days`)
    const attestation = attested(challenge, fixedPoint(6.9), fixedPoint(7))
    verify(present(challenge, attestation, { secret, publicKey }), challenge)
  }
  for (const range of ['under 7', 'over 6.9', 'between 6 and 6.9', 'between 7 and 8'])
    t.throws(() => prove(range), { code: 'FACT_STATEMENT_FALSE' }, range)
  for (const range of ['under 7.1', 'over 6.8', 'between 6.9 and 7'])
    t.doesNotThrow(() => prove(range), range)
})

t.test('a proof is bound to its issuer, and shares nothing with another', LONG, async (t) => {
  const challenge = ask('vaccinated against flu')
  const attestation = attested(challenge, 0)
  const [first, second] = [0, 1].map(() => present(challenge, attestation, { secret, publicKey }))
  t.doesNotThrow(() => verify(first, challenge))
  const INVALID = { code: 'PROOF_FACT_INVALID' }
  const otherKey = issuerKeys(filled(7)).attestation.publicKey
  for (const other of [
    { day: day + 1 },
    { member: 3 },
    { chain: filled(2) },
    { publicKey: otherKey },
  ])
    t.throws(() => verify(first, challenge, other), INVALID, Object.keys(other)[0])
  t.throws(
    () => verify(first, { ...challenge, statement: parseStatement('vaccinated with 140') }),
    INVALID,
  )
  for (const broken of [first.with(30, first[30] ^ 1), first.subarray(0, 100), new Uint8Array(9)])
    t.throws(() => verify(broken, challenge), INVALID, 'a malformed point')
  // Lengths and indexes repeat. A point or a scalar has at least 32 bytes.
  const known = [second, attestation.signature, request.commitment].map(toHex).join()
  const runs = Array.from({ length: first.length - 31 }, (_, at) =>
    toHex(first.subarray(at, at + 32)),
  )
  t.strictSame(
    runs.filter((run) => known.includes(run)),
    [],
  )
})
