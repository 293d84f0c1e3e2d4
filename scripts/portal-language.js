// The portal is built once for each language, so that a reader loads the words of one alone.
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'

export const CATALOGUE = join(import.meta.dirname, '../portal/text')
/** A folder of the catalogue that is named by a language's code is a translation. */
export const TRANSLATIONS = readdirSync(CATALOGUE).filter((name) => /^[a-z]{2,3}$/.test(name))

const isInside = (folder, path) => path.startsWith(folder + sep)

/** A Vite plugin that puts `text/LANGUAGE/x.ts`, if there is one, in the place of `text/x.ts`. */
export function translated(language) {
  const folder = join(CATALOGUE, language)
  return {
    name: 'translated',
    enforce: 'pre',
    resolveId(source, importer = '') {
      if (!source.startsWith('.') || isInside(folder, importer)) return null
      const english = join(dirname(importer), source)
      if (!isInside(CATALOGUE, english)) return null
      const translation = join(folder, relative(CATALOGUE, english))
      return existsSync(translation) ? translation : null
    },
    // The exports that a translation leaves out are those for staff.
    transform(code, id) {
      if (!isInside(folder, id)) return null
      const english = join(CATALOGUE, relative(folder, id))
      if (!existsSync(english)) return null
      return `${code}\nexport * from '${relative(dirname(id), english)}'`
    },
    transformIndexHtml: (html) => html.replace('<html lang="en"', `<html lang="${language}"`),
  }
}

/**
 * A Vite plugin that gives a file `x.LANGUAGE.ts` its own copy of the portal's modules that it
 * imports, with that language's text. Staff print a patient's form with it, and stay signed in.
 */
export function alsoIn(language) {
  const mark = `?language=${language}`
  const { resolveId: findText } = translated(language)
  return {
    name: `also-in-${language}`,
    enforce: 'pre',
    resolveId(source, importer = '') {
      const isMarked = importer.endsWith(mark) || importer.endsWith(`.${language}.ts`)
      if (!isMarked || !source.startsWith('.')) return null
      return (findText(source, importer) ?? join(dirname(importer), source)) + mark
    },
  }
}
