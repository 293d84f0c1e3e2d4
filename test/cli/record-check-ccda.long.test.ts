// `stele record check` on HL7's example C-CDA documents, which reuse their ids.
import t from 'tap'
import { CCDA_CORPUS } from '../helpers/inputs/ccda.ts'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'
import { spawnStele } from '../helpers/stele.ts'

t.setTimeout(120_000)
const skip = CCDA_CORPUS === undefined && CORPUS_ABSENT

t.test('one command takes all documents, and gives each to its patient', { skip }, async (t) => {
  const { code, stdout, stderr } = await spawnStele(['record', 'check', CCDA_CORPUS, '--json'])
  t.equal(code, 0, stderr)
  const { patients, resources } = JSON.parse(stdout)
  t.equal(patients.length, 5, 'two Eve Betterhalfs share an SSN, but not a birth date')
  const originals = resources.filter(({ type }) => type === 'DocumentReference')
  t.same(originals.map(({ patient }) => patients[patient].birthDate.slice(0, 4)).sort(), [
    '1945',
    '1950',
    '1954',
    '1975',
    '1975',
    '2005',
    '2005',
    '2005',
  ])
})
