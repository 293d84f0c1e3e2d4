// Goal: where certificates stand is known at little cost of memory, whatever is pruned. Method: a plain list as model, and the heap of a process that has seen many blocks.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { CertificateIndex } from '../../../state/ledger/certificate-index.ts'
import type { CertificatePlace } from '../../../state/ledger/state.ts'
import { LedgerState } from '../../../state/ledger/state.ts'
import { chooser } from '../../helpers/choose.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void
setFlagsFromString('--no-expose-gc')

t.test('the lowest certificate that covers a height is found, also after pruning', (t) => {
  const choose = chooser(5)
  const index = new CertificateIndex()
  let model: CertificatePlace[] = []
  for (let [round, height, segment] = [0, 0, 1]; round < 20; round++) {
    for (let i = 0; i < 300; i++) {
      const place = { height: (height += 1 + choose(3)), segment: (segment += choose(40) === 0 ? 1 : 0), offset: choose(2 ** 24) }
      index.push(place)
      model.push(place)
    }
    const asked = Array.from({ length: 50 }, () => choose(height + 3))
    t.same(asked.map((at) => index.covering(at)), asked.map((at) => model.find((place) => place.height >= at)))
    const first = segment - choose(12)
    index.prune(first)
    model = model.filter((place) => place.segment >= first)
    t.equal(index.length, model.length)
  }
  index.prune(Infinity)
  t.equal(index.covering(0), undefined)
  t.end()
})

t.test('a block leaves nothing on the heap', (t) => {
  const state = new LedgerState(undefined)
  const bytes = new Uint8Array(0)
  const blocks = 300_000
  collect()
  const before = process.memoryUsage().heapUsed
  for (let height = 1; height <= blocks; height++) state.apply({ type: 'certificate', certificate: { height, bytes } }, { segment: 1, offset: height }, height, false)
  collect()
  const perBlock = (process.memoryUsage().heapUsed - before) / blocks
  t.ok(perBlock < 10, `${perBlock} bytes`)
  t.equal(state.certificates.length, blocks)
  t.end()
})
