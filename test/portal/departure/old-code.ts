// A patient who had only the leaver signs in at the successor with her old code, and stops a sharing.
import { checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, press } from '../../helpers/clients/portal-join.ts'
import { shareWith, stopSharingWith } from '../life/sharing-steps.ts'

const DOCTOR = 'Dr Castellano'

/** Returns the test to run after the departure. */
export async function shareBeforeLeaving({ openDevice, SUCCESSOR, portalOf, joinAtLeaver }) {
  const { page: oldPhone, code } = await joinAtLeaver('Ada Quill', '1981-03-14')
  await shareWith(oldPhone, DOCTOR)
  await oldPhone.context().close()

  return async function testOldCode(t) {
    const page = await openDevice(portalOf(SUCCESSOR).portal)
    await addPasskeyDevice(page)
    await goTo(page, '/recover')
    await page.getByLabel('Recovery code').fill(code)
    await press(page, 'Continue')
    await see(page, 'Ada Quill')
    await press(page, 'Use a passkey')
    await page.waitForFunction(() => location.hash !== '#/recover')
    t.equal(new URL(page.url()).hash, '#/', 'she lands on Home, as nothing is wrong')
    await stopSharingWith(page, DOCTOR)
    await checkScreen(t, page, 'stopped-at-successor')
    t.equal(await page.getByRole('button', { name: 'Stop sharing with' }).count(), 0)
  }
}
