// The Spanish catalogue is complete, and says of a chart what the English one says.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import t from 'tap'
import { chartWords, setChartWords, summarize } from '../../client/summary/index.ts'
import { pageLanguage } from '../../gateway/portal/language.ts'
import { ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import { CATALOGUE, TRANSLATIONS } from '../../scripts/portal-language.js'

// The portal imports the SDK by its name, which would otherwise lead to the last build.
const sourceOf = (name) => new URL(`../../client/${name.slice(6)}/index.ts`, import.meta.url).href
registerHooks({
  resolve: (name, context, next) =>
    next(name.startsWith('stele/') ? sourceOf(name) : name, context),
})

/** The folders that need no translation: the text for staff, and the translations themselves. */
const UNTRANSLATED = ['staff', ...TRANSLATIONS]
const STAFF_EXPORTS = ['staff', 'ask']
/** Names, symbols, and words that both languages have. */
const SAME =
  /^(?:Stele|Fitbit|LibreView|Dexcom Clarity|Open mHealth|Genes|Prediabetes|COVID|Hospital|No|Normal|LOINC|SNOMED CT|RxNorm|ATC|mmHg|kcal|ms|kg|cm|lb|kB|mg\/dL|kg\/m|C|F|\P{L})*$/u

const setBrowser = (...languages) =>
  Object.defineProperty(navigator, 'languages', { value: languages, configurable: true })
const spanish = (name) => import(`${CATALOGUE}/es/${name}`)
setBrowser('es-ES')

/** What a function's templates say around their values. */
const wording = (say) =>
  [...String(say).matchAll(/`(.*)`/g)].map(([, body]) => body.replaceAll(/\$\{.*?\}/g, '')).join()

function gaps(english, other, path) {
  if (typeof english !== typeof other) return [`${path} is missing`]
  if (typeof english === 'object')
    return Object.keys(english).flatMap((key) => gaps(english[key], other[key], `${path}.${key}`))
  if (typeof english === 'function')
    return english.length === other.length
      ? gaps(wording(english), wording(other), path)
      : [`${path} takes other arguments`]
  return english === other && !SAME.test(english) ? [`${path} is in English`] : []
}

t.test('every string for patients is translated', async (t) => {
  t.ok(TRANSLATIONS.includes('es'))
  const files = readdirSync(CATALOGUE, { recursive: true }).filter(
    (name) => name.endsWith('.ts') && !UNTRANSLATED.includes(name.split('/')[0]),
  )
  const found = []
  for (const name of files) {
    const english = { ...(await import(`${CATALOGUE}/${name}`)) }
    for (const key of STAFF_EXPORTS) delete english[key]
    for (const language of TRANSLATIONS) {
      const path = `${CATALOGUE}/${language}/${name}`
      found.push(...gaps(english, existsSync(path) && (await import(path)), `${language}/${name}`))
    }
  }
  t.strictSame(found, [])
  const copied = { b: 'Home', c: (n) => `${n} records` }
  t.strictSame(gaps({ a: 'Back', ...copied }, copied, 'x'), [
    'x.a is missing',
    'x.b is in English',
    'x.c is in English',
  ])
})

t.test('so are the words about a ward, which go again when she is closed', async (t) => {
  const ward = { name: '7', level: 'N', isRestricted: true }
  const { wardWords } = await import(`${CATALOGUE}/ward-words.ts`)
  t.strictSame(gaps(wardWords(ward), (await spanish('ward-words.ts')).wardWords(ward), 'ward'), [])
  const { speakAbout } = await import('../../portal/family/wording.ts')
  const { text } = await import(`${CATALOGUE}/sharing.ts`)
  const own = JSON.stringify(text)
  speakAbout({ ...ward, name: 'Mia' })
  speakAbout({ ...ward, name: 'Leo' })
  t.equal(text.rule.records, 'Leo’s records')
  t.notMatch(JSON.stringify(text), 'Mia')
  speakAbout(undefined)
  t.equal(JSON.stringify(text), own)
})

t.test('so are roles, specialties and the decisions on a bill', async (t) => {
  const { rule } = (await spanish('sharing.ts')).text
  const kept = (codes, say) =>
    Object.keys(codes)
      .map((code) => code.replaceAll('-', ' '))
      .filter((name) => say(name).endsWith(name))
  t.strictSame([...kept(ROLES, rule.role), ...kept(SPECIALTIES, rule.specialty)], [])
  const source = readFileSync(
    new URL('../../add-ons/claims/interop/adjudicate.ts', import.meta.url),
    'utf8',
  )
  const sentences = source.match(/(?<=['"])[A-Z][a-z' ]+\.(?=['"])/g)
  const said = (await spanish('add-ons/claims.ts')).text.decision(sentences.join(' '))
  t.ok(sentences.length > 10)
  t.strictSame(
    sentences.filter((each) => said.includes(each)),
    [],
  )
  t.equal(rule.main(rule.nobody, rule.can, 'leer'), 'Nadie puede leer.')
  t.equal(rule.main('el personal', rule.cannot, 'leer'), 'Se prohíbe al personal leer.')
})

t.test('the language is the chosen one, or else the best of the browser', async (t) => {
  for (const [accepted, cookie, language] of [
    [undefined, undefined, 'en'],
    ['ES-mx,en;q=0.8', undefined, 'es'],
    ['en-US,es;q=0.9', undefined, 'en'],
    ['ca, en;q=0.2, es;q=0.9', undefined, 'es'],
    ['es;q=0,est,;q=x,*', undefined, 'en'],
    ['es', 'a=b; stele-language=en', 'en'],
    ['en', 'stele-language=es', 'es'],
    ['es', 'stele-language=xx', 'es'],
  ])
    t.equal(
      pageLanguage({ 'accept-language': accepted, cookie }, ['en', 'es']).language,
      language,
      `${accepted} with ${cookie}`,
    )
})

t.test('numbers follow the region of the browser', async (t) => {
  for (const [languages, locale, sign] of [
    [['es-MX'], 'es-MX', '.'],
    [['es', 'es-419'], 'es-419', '.'],
    [['en-US', 'es-AR'], 'es-AR', ','],
    [['en-US'], 'es-US', '.'],
    [[], 'es', ','],
  ]) {
    setBrowser(...languages)
    const { LOCALE, DECIMAL_SIGN } = await spanish(`common.ts?${locale}`)
    t.strictSame([LOCALE, DECIMAL_SIGN], [locale, sign])
  }
})

t.test('dosages', async (t) => {
  const english = {
    ...chartWords,
    dosage: { ...chartWords.dosage },
    summary: { ...chartWords.summary },
  }
  t.teardown(() => setChartWords(english))
  setChartWords((await spanish('chart/chart-words.ts')).text)
  const order = (dosage, at) => ({
    source: `Hospital ${at}`,
    account: `${at}`,
    record: `${at}`,
    json: {
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      authoredOn: '2026-01-05',
      medicationCodeableConcept: { text: 'Metotrexato' },
      dosageInstruction: [dosage],
    },
  })
  const summary = (...dosages) => summarize(dosages.map(order), { nowMs: Date.UTC(2026, 1) })
  const dose = (value, frequency, period, periodUnit, more) => ({
    doseAndRate: [{ doseQuantity: { value, unit: 'mg' } }],
    timing: { repeat: { frequency, period, periodUnit, ...more } },
  })
  for (const [dosage, words] of [
    [dose(7.5, 1, 1, 'wk', { dayOfWeek: ['sat'] }), '7,5 mg 1 vez a la semana los sábados'],
    [dose(12500, 1, 3, 'mo'), '12500 mg cada 3 meses'],
    [dose(0.125, 2, 1, 'd', { timeOfDay: ['08:00:00'] }), '0,125 mg 2 veces al día a las 08:00'],
    [{ text: 'Take ONCE daily' }, 'Take ONCE [= 1 vez] daily'],
    [{ text: 'once unidades' }, 'once [en inglés, 1 vez; en español, 11] unidades'],
    [{ text: 'Take the concentrate at once' }, 'Take the concentrate at once'],
  ])
    t.equal(summary(dosage).medicines[0].dosage, words)
  const weekly = dose(7.5, 1, 1, 'wk')
  t.strictSame(summary(weekly, { text: '7.5 mg weekly' }).conflicts, [], 'two spellings agree')
  t.match(summary(weekly, { text: '7.5 mg daily' }).conflicts, [
    { text: /dosis actuales no coinciden/ },
  ])
})

t.test('both languages say that reasons open, and that a carried refusal holds', async (t) => {
  for (const [folder, why, holds] of [
    ['', 'and why', 'What it refuses still holds'],
    ['es/', 'y por qué', 'Lo que rechaza sigue vigente'],
  ]) {
    const { text } = await import(`${CATALOGUE}/${folder}emergency.ts`)
    for (const words of [text.currentQuestion, text.currentHint]) {
      t.match(words, why)
      t.equal(words.match(/[.?]/g).length, 2)
    }
    t.match((await import(`${CATALOGUE}/${folder}sharing.ts`)).text.carried.exact, holds)
  }
})
