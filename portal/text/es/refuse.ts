import type * as en from '../refuse.ts'

export const text: typeof en.text = {
  title: 'Negar el acceso a alguien',
  lead: 'Cierre todos los registros a un miembro del personal, se comparta lo que se comparta.',
  question: (name) => `¿Negar el acceso a ${name}?`,
  effect:
    'No podrá leer los registros aquí, ni en una emergencia, hasta que usted quite esta negativa.',
  yes: 'Sí, negar',
  refused: (name) => `Se negó el acceso a ${name}.`,
}
