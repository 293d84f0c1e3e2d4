// The threshold OPRF, against RFC 9497 and an independent implementation.
import { readFileSync } from 'node:fs'
import { ristretto255, ristretto255_oprf as reference } from '@noble/curves/ed25519.js'
import * as fc from 'fast-check'
import t from 'tap'
import { concatBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { loadGroup, randomScalar } from '../../../privacy/search/group.ts'
import * as oprf from '../../../privacy/search/oprf.ts'
import { inversesOf } from '../../../privacy/search/scalar.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { seededBytes } from '../../helpers/worlds/search-world.ts'

const Scalar = ristretto255.Point.Fn
const group = await loadGroup()
const random = seededBytes('oprf')
const vectors = corpusPath('vectors/voprf/allVectors.json')

t.test('the vectors of RFC 9497', { skip: !vectors && CORPUS_ABSENT }, async (t) => {
  const suite = JSON.parse(readFileSync(vectors, 'utf8')).find(
    ({ identifier, mode }) => identifier === 'ristretto255-SHA512' && mode === 1,
  )
  const key = Scalar.fromBytes(fromHex(suite.skSm))
  /** Makes `randomScalar` return the given scalar. */
  const giving = (bytes) => ({
    bytes: () => concatBytes(Scalar.toBytes(Scalar.fromBytes(bytes) - 1n), new Uint8Array(32)),
  })
  t.ok(suite.vectors.length >= 3)
  for (const vector of suite.vectors) {
    const list = (name) => vector[name].split(',').map((hex) => fromHex(hex))
    const blinded = list('Input').map((input, i) =>
      oprf.blind(group, input, giving(list('Blind')[i])),
    )
    const elements = blinded.map(({ element }) => element)
    t.same(elements, list('BlindedElement'))
    const answer = oprf.evaluateBlinded(group, key, elements, giving(fromHex(vector.Proof.r)))
    t.same([answer.elements, toHex(answer.proof)], [list('EvaluationElement'), vector.Proof.proof])
    t.ok(oprf.isEvaluationValid(group, fromHex(suite.pkSm), elements, answer))
    t.same(oprf.finalize(group, blinded, [{ ...answer, node: 1 }]), list('Output'))
  }
})

t.test('any t holders give the output of the whole key, and fewer do not', async (t) => {
  const nodes = [1, 2, 5, 9, 11]
  const property = fc.property(
    fc.shuffledSubarray([0, 1, 2, 3, 4], { minLength: 4, maxLength: 4 }),
    fc.uint8Array({ maxLength: 80 }),
    (chosen, input) => {
      const key = randomScalar(random)
      const { commitments, shares } = oprf.splitKey(group, key, 4, nodes, random)
      const blinded = oprf.blind(group, input, random)
      const answers = chosen.map((i) => ({
        node: nodes[i],
        ...oprf.evaluateBlinded(group, shares[i], [blinded.element], random),
      }))
      const expected = reference.voprf.evaluate(Scalar.toBytes(key), input)
      const isValid = (answer) =>
        oprf.isEvaluationValid(
          group,
          oprf.publicShare(group, commitments, answer.node),
          [blinded.element],
          answer,
        )
      t.ok(answers.every(isValid))
      t.same(oprf.evaluate(group, key, input), expected)
      t.same(oprf.finalize(group, [blinded], answers), [expected])
      t.notSame(oprf.finalize(group, [blinded], answers.slice(1)), [expected])
    },
  )
  await fc.assert(property, { seed: 24, numRuns: 12 })
})

t.test('a wrong evaluation fails its proof, and the identity is refused', async (t) => {
  const key = randomScalar(random)
  const elements = [1, 2].map((n) => oprf.blind(group, Uint8Array.of(n), random).element)
  const good = oprf.evaluateBlinded(group, key, elements, random)
  const identity = new Uint8Array(32)
  const invalid = new Uint8Array(32).fill(0xff)
  for (const bad of [
    oprf.evaluateBlinded(group, key + 1n, elements, random),
    { ...good, elements: good.elements.toReversed() },
    { ...good, elements: good.elements.slice(1) },
    { ...good, elements: [good.elements[0], identity] },
    { ...good, elements: [invalid, good.elements[1]] },
    { ...good, proof: new Uint8Array(64) },
  ]) {
    t.notOk(oprf.isEvaluationValid(group, group.base(key), elements, bad))
  }
  for (const point of [identity, invalid])
    t.throws(() => oprf.evaluateBlinded(group, key, [point], random), {
      code: 'SEARCH_POINT_INVALID',
    })
})

t.test("the inverses are those of the library's field", async (t) => {
  for (const length of [0, 1, 2, 17]) {
    const scalars = Array.from({ length }, () => randomScalar(random))
    t.strictSame(inversesOf(scalars), Scalar.invertBatch(scalars))
  }
  t.throws(() => inversesOf([1n, 0n]))
})
