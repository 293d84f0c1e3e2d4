/** The manual's pictures, and how each is made from a screenshot of the browser tests. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

export interface Picture {
  /** The browser test that passes `name` to `checkScreen`. */
  readonly test: string
  /** The screen's name in the test, and the picture's in `docs/images/`. */
  readonly name: string
  /** The end of the screenshot's name: the width and the theme. */
  readonly view: '360-light' | '1280-light'
}

const STORY = 'test/portal/pictures.browser.ts'
const onPhone = (name: string): Picture => ({ test: STORY, name, view: '360-light' })
const onDesktop = (name: string): Picture => ({ test: STORY, name, view: '1280-light' })

export const PICTURES: readonly Picture[] = [
  onPhone('patient-home'),
  onPhone('patient-share'),
  onPhone('patient-sharing'),
  onPhone('patient-activity'),
  onPhone('patient-emergency'),
  onDesktop('clinician-chart'),
  onDesktop('clinician-results'),
  onDesktop('clinician-emergency'),
]

export const screenshotName = ({ name, view }: Picture): string => `${name}-${view}.png`

/** Runs pngquant, and throws if it is not installed or fails. */
export function pngquant(...args: string[]): void {
  const { error, status, stderr } = spawnSync('pngquant', args, { encoding: 'utf8' })
  if (error) throw new Error(`pngquant did not start (${error.message}). Install that package.`)
  if (status !== 0) throw new Error(`pngquant failed: ${stderr.trim()}`)
}

/** Writes every picture into `target` with a small palette. It writes none if a screenshot is missing. */
export function writePictures(screenshots: string, target: string): void {
  const sourceOf = (picture: Picture): string => join(screenshots, screenshotName(picture))
  const missing = PICTURES.filter((picture) => !existsSync(sourceOf(picture)))
  if (missing.length > 0) {
    const lines = missing.map((each) => `${each.test} saved no ${screenshotName(each)}.`)
    throw new Error(`${lines.join('\n')}\nCheck the names that it passes to checkScreen.`)
  }
  for (const picture of PICTURES) {
    const output = join(target, `${picture.name}.png`)
    pngquant('--force', '--strip', '--nofs', '--output', output, '64', sourceOf(picture))
  }
}
