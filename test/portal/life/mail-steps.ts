// The steps by which a person gives her e-mail address. They work in both languages.
import { goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { codeIn } from '../../outside/smtp.ts'

export async function askForCode(page, address) {
  await page.getByLabel(/Your e-mail address|Su dirección de correo/).fill(address)
  await press(page, /Send me a code|Enviarme un código/)
}

export async function enterCode(page, code) {
  await page.getByLabel(/Code from the e-mail|Código del correo/).fill(code)
  await press(page, /Confirm my address|Confirmar mi dirección/)
}

/** Starts on any screen of a person who has no address yet, in either language. */
export async function giveAddress(page, smtp, address) {
  await goTo(page, '/account/mail')
  await askForCode(page, address)
  await enterCode(page, codeIn(await smtp.next(address, /^Confirm/)))
  await see(page, /Messages go to|Los avisos van a/)
}
