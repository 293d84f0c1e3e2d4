import type * as en from '../sign-out.ts'

export const text: typeof en.text = {
  signOut: 'Cerrar sesión',
  question: '¿Cerrar la sesión?',
  deletes:
    'Este navegador olvida dónde estaba usted y borra sus borradores en todas las pestañas. Para seguir más tarde, elija Bloquear.',
  unsaved: (count) =>
    count === 1
      ? 'Esta pestaña tiene 1 borrador sin guardar.'
      : `Esta pestaña tiene ${count} borradores sin guardar.`,
  confirm: 'Sí, cerrar la sesión',
}
