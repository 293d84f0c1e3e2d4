/** The words for a sharing that the network's policy refuses, in Spanish. */
import type * as en from '../policy-limits.ts'

export const text: typeof en.text = {
  blocked: 'No pueden leer nada con este permiso. Las normas de la red no lo permiten.',
  mayChange:
    'Empezará a funcionar si cambian las normas o su puesto. Si no lo desea, deje de compartir.',
  wouldApply: (terms) => `Si eso cambia, se aplicará lo siguiente: “${terms}”`,
  limited: 'Las normas de la red no permiten todo esto, así que quizá vean menos.',
  roles: (roles) => `Esto vale solo para el personal con estos puestos: ${roles}.`,
}
