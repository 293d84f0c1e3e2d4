// Every picture of the manual can be renewed, and a page shows it with an alt text.
import { globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import t from 'tap'
import { PICTURES, screenshotName, writePictures } from '../../docs/generate/pictures.ts'
import { ROOT } from '../../docs/generate/sources.ts'

const BYTES_MAX = 80_000
const ALT_WORDS_MIN = 6
const IMAGE =
  /!\[(?<alt>[^\]]*)\]\((?<src>[^)]+)\)|<img src="(?<src>[^"]+)"[^>]* alt="(?<alt>[^"]*)"/g

const read = (path) => readFileSync(new URL(path, ROOT), 'utf8')
const files = globSync('docs/images/*.png', { cwd: ROOT }).sort()

t.test('the list has exactly the PNG files of docs/images, and they are small', async (t) => {
  t.strictSame(PICTURES.map(({ name }) => `docs/images/${name}.png`).sort(), files)
  const large = files.filter((file) => statSync(new URL(file, ROOT)).size > BYTES_MAX)
  t.strictSame(large, [])
})

t.test('a page shows each picture, and says what is in it', async (t) => {
  const uses = globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT }).flatMap((page) =>
    [...read(page).matchAll(IMAGE)].map(({ groups }) => ({
      file: posix.join(page, '..', groups.src),
      alt: groups.alt,
    })),
  )
  const unused = files.filter((file) => !uses.some((use) => use.file === file))
  t.strictSame(unused, [])
  const terse = uses.filter(({ alt }) => alt.split(' ').length < ALT_WORDS_MIN)
  t.strictSame(terse, [])
})

t.test("each picture's test checks a screen of its name", async (t) => {
  const unknown = PICTURES.filter(({ test, name }) => !read(test).includes(`, '${name}')`))
  t.strictSame(unknown, [])
})

t.test('a missing screenshot is named, and no picture is written', async (t) => {
  const present = PICTURES.slice(0, -1).map((picture) => [screenshotName(picture), ''])
  const folder = t.testdir({ screenshots: Object.fromEntries(present), images: {} })
  const last = PICTURES.at(-1)
  t.throws(() => writePictures(`${folder}/screenshots`, `${folder}/images`), {
    message: `${last.test} saved no ${screenshotName(last)}.`,
  })
  t.strictSame(readdirSync(`${folder}/images`), [])
})
