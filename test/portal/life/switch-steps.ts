// The steps by which a patient chooses her helpers, and a helper switches between people.
// They work in both languages.
import { goTo } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, press } from '../../helpers/clients/portal-join.ts'

/** Opens the chart of the person with this name, who may be the user herself. */
export async function switchTo(page, name) {
  await page.locator('.switch').getByRole('button').click()
  await page.getByRole('dialog').getByRole('button', { name }).click()
  await page.locator('.switch').getByText(name).waitFor()
  await page.locator('.switch-news .loading').waitFor({ state: 'detached' })
}

/** On the page of contacts or representatives. */
export async function makeHelperLink(page, name) {
  await page
    .getByLabel(/^(?:Their name|Nombre de la persona)$/)
    .last()
    .fill(name)
  await press(page, /^(?:Make the link|Crear el enlace)$/)
  return page.getByLabel(/^(?:Link to send|Enlace para enviar)/).inputValue()
}

/** Returns the code. The page is at any portal, and either signed in or without an account. */
async function acceptHelperLink(page, link, name) {
  const isNew = (await page.getByRole('navigation').count()) === 0
  await goTo(page, new URL(link).hash.slice(1))
  if (isNew) await page.getByLabel(/^(?:Your name|Su nombre)$/).fill(name)
  await press(page, /^(?:Accept|Aceptar)$/)
  if (isNew) {
    if (page.passkeyDevice === undefined) await addPasskeyDevice(page)
    await press(page, /^(?:Use a passkey|Usar una (?:llave|clave) de acceso)$/)
  }
  return page.locator('.helper-code').innerText()
}

export async function typeHelperCode(page, code) {
  const field = page.getByLabel(/^(?:Code from their phone|Código del teléfono de esa persona)$/)
  await field.fill(code)
  await field.press('Enter')
}

/** Leaves the helper's last screen. Returns his recovery code if his account is new. */
async function finishAsHelper(page) {
  const next = page.getByRole('link', { name: /^(?:Continue|Continuar)$/ })
  const isNew = (await next.getAttribute('href')) === '#/account/code'
  await next.click()
  if (!isNew) return undefined
  const code = await page.locator('.recovery-code').innerText()
  await press(page, /^I have kept my code$|guard\S+ mi código$/i)
  await page.locator('.recovery-code').waitFor({ state: 'detached' })
  return code
}

export async function nameContact(patient, helper, name) {
  await goTo(patient, '/emergency/contacts')
  const link = await makeHelperLink(patient, name)
  await typeHelperCode(patient, await acceptHelperLink(helper, link, name))
  await patient.getByRole('status').getByText(name).waitFor()
  return finishAsHelper(helper)
}
