// Finds the scripts that a page of the portal has asked for, and measures those of Home.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { PORTAL_FOLDER } from '../../host/portal-build.ts'
import { PHONE, signInAs } from '../helpers/clients/browser.ts'

/** Home asks for this script once it shows her notices and who has access. */
const LATER_CARDS = /assets\/later-cards-[\w-]+\.js/

/** The contents of the scripts that the lines of `page.sent` name. */
export const scriptsOf = (sent) =>
  [...new Set(sent.flatMap((line) => /assets\/[\w.-]+\.js/.exec(line) ?? []))].map((name) =>
    readFileSync(join(PORTAL_FOLDER, name)),
  )

/**
 * The compressed size of the scripts that a new patient's Home needs before its later cards.
 * Their script is withheld, so that nothing is read and she stays new for the next measurement.
 */
export async function homeScriptBytes(openDevice, portal, name, language) {
  const page = await openDevice(portal, PHONE, { locale: language })
  await page.locator(`html[lang=${language}] .header`).waitFor()
  await page.route(LATER_CARDS, (route) => route.abort())
  await Promise.all([page.waitForRequest(LATER_CARDS), signInAs(page, name)])
  await page.context().close()
  const end = page.sent.findIndex((line) => LATER_CARDS.test(line))
  const sizes = scriptsOf(page.sent.slice(0, end)).map((script) => gzipSync(script).length)
  return sizes.reduce((sum, size) => sum + size)
}
