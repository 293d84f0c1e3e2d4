// The screens of a patient's e-mail address, and the outbox of a sample network.
import { checkLayout, checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { askForCode, enterCode } from '../life/mail-steps.ts'
import { refusal } from './given-portal.ts'
import { patient } from './people.ts'

const ADDRESS = 'nuria.campos@mail.example'
const NURIA = { ...patient('Nuria Campos'), keyring: {} }
const CONFIRMED = { choice: { address: ADDRESS } }

const withStatus = (changes) => ({
  syncMailAddress([account]) {
    const status = { delivery: 'smtp', ...changes }
    return { places: [{ ...account, status }], latest: status.choice && status, news: status.news }
  },
})

export const MAIL = {
  async 'a patient gives her address in Spanish, and removes it'(t, portal) {
    const { show, answer, asked, callsOf } = portal
    const page = await show(NURIA, '/home', withStatus(), { language: 'es' })
    await answer({
      requestMailCode: () => answer(withStatus({ pending: ADDRESS })),
      confirmMailCode: refusal('MAIL_CODE_WRONG'),
      removeMailAddress: () =>
        answer(withStatus({ delivery: 'outbox', choice: { address: null } })),
    })
    await page.getByRole('link', { name: 'Dar una dirección de correo' }).click()
    await askForCode(page, `${ADDRESS}, other@mail.example`)
    await see(page, 'Escriba una sola dirección')
    t.same(callsOf('requestMailCode'), [])
    await checkScreen(t, page, 'mail-address')
    await askForCode(page, ADDRESS)
    t.same((await asked('requestMailCode')).slice(1), [ADDRESS, { language: 'es', portal: 1 }])
    await enterCode(page, '1234')
    await see(page, 'Ese no es el código')
    await checkScreen(t, page, 'mail-code')
    await answer({ confirmMailCode: () => answer(withStatus(CONFIRMED)) })
    await enterCode(page, ' 12345678 ')
    await see(page, `Los avisos van a ${ADDRESS}`)
    t.equal((await asked('confirmMailCode'))[1], '12345678')
    await checkScreen(t, page, 'mail-confirmed')

    await goTo(page, '/account')
    await page.getByRole('link', { name: 'Avisos de registros nuevos' }).waitFor()
    await checkScreen(t, page, 'mail-card')
    await page.getByRole('link', { name: 'Cambiarla o quitarla' }).click()
    await press(page, 'Dejar de recibir avisos y alertas')
    await see(page, 'Se quitó su dirección')
    await see(page, 'Abrir la bandeja de salida')
  },

  async 'she turns the e-mail about news on and off'(t, { show, answer, callsOf }) {
    const setMailNews = (_, isOn) => answer(withStatus({ ...CONFIRMED, news: { isOn } }))
    const answers = { ...withStatus(CONFIRMED), setMailNews }
    const page = await show(NURIA, '/account', answers)
    await page.getByRole('link', { name: 'E-mail about new records' }).click()
    await see(page, 'These messages are off.')
    await press(page, 'Tell me when something is new')
    await see(page, 'These messages are on.')
    await checkScreen(t, page, 'mail-news-en')
    await press(page, 'Stop telling me what is new')
    await see(page, 'These messages are off.')
    t.same(
      callsOf('setMailNews').map(([, isOn]) => isOn),
      [true, false],
    )

    const spanish = await show(NURIA, '/account/mail', answers, { language: 'es' })
    await see(spanish, 'Estos avisos están desactivados.')
    await press(spanish, 'Avisarme cuando haya algo nuevo')
    await see(spanish, 'Estos avisos están activados.')
    await checkLayout(t, spanish, 'mail-news-es')
  },

  async 'the outbox shows what it holds, and why the mail server refuses'(t, { show, answer }) {
    const failure = { cause: 'signIn', reason: 'EAUTH 535' }
    const atCity = (outbox) => ({
      readOutbox: ({ member }) => (member === 1 ? outbox : { items: [] }),
    })
    const refused = atCity({ items: [], failure })
    const spanish = await show(undefined, '/', refused, { language: 'es' })
    await spanish.getByRole('link', { name: 'Bandeja de salida' }).click()
    await see(spanish, 'El servidor rechazó el inicio de sesión.')
    await checkLayout(t, spanish, 'mail-outbox-failure-es')
    const page = await show(undefined, '/', refused)
    await page.getByRole('link', { name: 'E-mail outbox' }).click()
    await see(page, 'The server refused the sign-in.')
    await see(page, 'EAUTH 535')
    await checkScreen(t, page, 'mail-outbox-failure')

    const message = {
      to: ADDRESS,
      language: 'en',
      subject: 'Confirm',
      text: '12345678',
      timeMs: Date.now(),
    }
    await answer(atCity({ items: [message] }))
    await see(page, `From City Hospital to ${ADDRESS}`)
    t.equal(await page.getByText('The server refused').count(), 0)
    await checkScreen(t, page, 'mail-outbox')
  },
}
