// The question that comes before an erasure.
import { PassThrough } from 'node:stream'
import t from 'tap'
import { confirmErasure } from '../../cli/support/options/erasure-options.ts'

function answer(typed) {
  const input = new PassThrough()
  const output = new PassThrough({ encoding: 'utf8' })
  const asking = confirmErasure('This erases 1 record.', { input, output })
  t.match(output.read(), /This erases 1 record\.\nThis cannot be undone/)
  input.end(typed)
  return asking
}

await t.resolves(answer(' Erase\n'))
for (const typed of ['y\n', '\n', '']) {
  await t.rejects(answer(typed), { code: 'USAGE_NOT_CONFIRMED' })
}
