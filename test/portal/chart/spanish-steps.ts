// A patient whose phone is in Spanish joins, shares, and opens each of her screens.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { CATALOGUE, TRANSLATIONS } from '../../../scripts/portal-language.js'
import {
  checkLayout,
  checkScreen,
  goTo,
  PHONE,
  see,
  signInAs,
} from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, press } from '../../helpers/clients/portal-join.ts'
import { scriptsOf } from '../loaded-scripts.ts'

const BORN = '1971-03-09'
/** The other screens differ from their English only in words, and axe has seen those. */
const WITH_AXE = ['/records', '/activity', '/emergency', '/more']
const ENGLISH = readdirSync(CATALOGUE, { recursive: true })
  .filter((name) => name.endsWith('.ts') && !TRANSLATIONS.includes(name.split('/')[0]))
  .flatMap(
    (name) =>
      readFileSync(join(CATALOGUE, name), 'utf8').match(/(?<=')[A-Z]\w*(?: \w+){3,}/g) ?? [],
  )

const inLanguage = (page, tag) => page.locator(`html[lang=${tag}] .header`).waitFor()

async function checkSpanish(t, page, path) {
  await page.waitForFunction(
    () => document.querySelector('h1') && !document.querySelector('.loading'),
  )
  // Quotations are what other people typed.
  const shown = (await page.locator('body').innerText()).replaceAll(/“.*?”/g, '')
  const faults = [...ENGLISH, 'undefined'].filter((each) => shown.includes(each))
  if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth))
    faults.push('too wide')
  t.strictSame([...faults, ...page.faults], [], `${path} is in Spanish, and fits a phone`)
}

export async function spanishSteps(t, network, openDevice) {
  const { portal } = network.gateway(1)
  const identifier = { system: 'urn:example:mrn', value: 'es-1' }
  const invitee = { kind: 'patient', name: 'Inés Muñoz', birthDate: BORN, identifier }
  const { link } = await createInvitation(
    network.institution(1).client,
    { member: 1, portal },
    invitee,
  )
  const phone = await openDevice(link, PHONE, { locale: 'en-US' })
  await see(phone, 'Your date of birth')
  t.notMatch(scriptsOf(phone.sent).join(), 'Red de prueba', 'an English reader loads no Spanish')
  await press(phone, 'Español')
  await phone.getByLabel('Su fecha de nacimiento').fill(BORN)
  t.equal(new URL(phone.url()).hash, '#/join', 'the invitation outlives the switch, out of sight')
  await checkScreen(t, phone, 'es-join')
  await addPasskeyDevice(phone)
  for (const name of [
    'Continuar',
    'Usar una llave de acceso',
    'Guardar y continuar',
    'Ya guardé mi código',
  ])
    await press(phone, name)
  await phone.locator('h1', { hasText: 'Inicio' }).waitFor()
  await goTo(phone, '/sharing/new')
  await phone.getByLabel('Nombre de una persona').fill('Rao')
  await phone.getByRole('button', { name: 'Dr Rao' }).click()
  for (const step of [2, 3, 4]) {
    await see(phone, `Paso ${step} de 5`)
    await press(phone, 'Siguiente')
  }
  await see(phone, /Es para su atención médica, hasta el \d+ [a-z]+\.? \d{4}/)
  await checkLayout(t, phone, 'es-review')
  await press(phone, 'Confirmar y compartir')
  await see(phone, 'Sus registros están compartidos')
  await press(phone, 'Bloquear')
  await see(phone, 'Desbloquear con llave de acceso')
  await phone.context().close()

  const page = await openDevice(portal, PHONE, { locale: 'es-ES' })
  await inLanguage(page, 'es')
  await signInAs(page, 'Ana Silva')
  await see(page, 'Medicamentos actuales')
  await checkScreen(t, page, 'es-home')
  const paths = await page
    .locator('.menu a')
    .evaluateAll((all) => all.map(({ hash }) => hash.slice(1)))
  t.ok(paths.length > 12, 'the menu has the optional features')
  for (const path of paths) {
    await goTo(page, path)
    await checkSpanish(t, page, path)
    if (WITH_AXE.includes(path)) await checkScreen(t, page, `es-${path.slice(1)}`)
  }

  await page.locator('.header').getByRole('button', { name: 'Bloquear' }).click()
  await signInAs(page, 'Dr Rao')
  await see(page, 'Las pantallas del personal solo están en inglés')
  await press(page, 'English')
  await inLanguage(page, 'en')
  await page.getByRole('heading', { name: 'My patients' }).waitFor()
  await page.context().close()
}
