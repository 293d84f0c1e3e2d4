import type * as en from '../../add-ons/study-menus.ts'

export const menus: typeof en.menus = {
  research: 'Investigación',
  catalogue: 'Catálogo',
  studies: 'Mis estudios',
  approvals: 'Estudios',
}
