// The portal is built once for each language, so that a reader loads the words of one alone.
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

export const CATALOGUE = join(import.meta.dirname, '../portal/text')
/** Each folder of the catalogue is a translation. */
export const TRANSLATIONS = readdirSync(CATALOGUE).filter((name) => /^[a-z]{2,3}$/.test(name))

/** A Vite plugin that puts `text/LANGUAGE/x.ts`, if there is one, in the place of `text/x.ts`. */
export function translated(language) {
  const folder = join(CATALOGUE, language)
  return {
    name: 'translated',
    enforce: 'pre',
    resolveId(source, importer = '') {
      const from = dirname(importer)
      const own = join(folder, basename(source))
      const isText = from !== folder && dirname(join(from, source)) === CATALOGUE
      return isText && existsSync(own) ? own : null
    },
    // The exports that a translation leaves out are those for staff.
    transform: (code, id) =>
      dirname(id) === folder && existsSync(join(CATALOGUE, basename(id)))
        ? `${code}\nexport * from '../${basename(id)}'`
        : null,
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
