// Goal: pyx12, which shares no code with ours, accepts the 835 files that we write.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { adjudicate } from '../../add-ons/claims/interop/adjudicate.ts'
import { write835 } from '../../add-ons/claims/interop/write-835.ts'
import {
  CORRECTED_PAYMENTS,
  example,
  FACTS,
  PAYMENT,
  PLAN,
  VISIT,
  WRITER_CASES,
} from '../helpers/inputs/claim-files.ts'
import { pythonWithPyx12 } from './python.ts'

/** Maps each file's name to the errors that pyx12 finds in it. Its slow XML maps are parsed once. */
const VALIDATE = `
import functools, io, json, logging, sys
import pyx12.map_if, pyx12.params, pyx12.x12n_document
pyx12.map_if.load_map_file = functools.cache(pyx12.map_if.load_map_file)
params = pyx12.params.params()
def faults(text):
    log = io.StringIO()
    logging.basicConfig(stream=log, level=logging.ERROR, force=True)
    valid = pyx12.x12n_document.x12n_document(params, io.StringIO(text), None, None)
    return log.getvalue() or ('' if valid else 'invalid')
print(json.dumps({name: faults(text) for name, text in json.load(sys.stdin).items()}))`

t.test('pyx12 accepts our 835 files and the example 837P', { timeout: 280_000 }, async (t) => {
  const good: Record<string, string> = { example: example('visit.837') }
  for (const [name, claim] of Object.entries(WRITER_CASES))
    good[name] = write835(claim, adjudicate(claim, PLAN, FACTS), PLAN.payer, PAYMENT)
  for (const [name, payment] of Object.entries(CORRECTED_PAYMENTS))
    good[name] = write835(VISIT, adjudicate(VISIT, PLAN, FACTS), PLAN.payer, payment)
  const input = JSON.stringify({ ...good, broken: good['paid']!.replace('CAS*CO', 'CAS*XX') })
  const python = join(await pythonWithPyx12(), 'python')
  const faults = JSON.parse(execFileSync(python, ['-c', VALIDATE], { input, encoding: 'utf8' }))
  for (const name of Object.keys(good)) t.equal(faults[name], '', name)
  t.not(faults.broken, '', 'a wrong code is noticed')
})
