import type * as en from '../writing-menu.ts'

export const text: typeof en.text = {
  addDocument: 'Agregar un documento',
  addNote: 'Agregar una nota',
  corrections: 'Correcciones',
}
