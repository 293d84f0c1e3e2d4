// The steps of a write share one parsed resource.
import t from 'tap'
import { parseOnce } from '../../interop/fhir/parse-once.ts'

t.test('a resource is parsed once, and forgotten in a large import', async (t) => {
  const bytes = Buffer.from('{"resourceType":"Patient"}')
  const first = parseOnce(bytes)
  t.equal(parseOnce(bytes), first)
  for (let count = 0; count < 100; count++)
    parseOnce(Buffer.from(JSON.stringify({ text: 'x'.repeat(10_000) })))
  t.not(parseOnce(bytes), first)
  t.same(parseOnce(bytes), first)
  t.same(parseOnce(Buffer.from('[1]')), {})
  t.throws(() => parseOnce(Buffer.from('{')), SyntaxError)
})
