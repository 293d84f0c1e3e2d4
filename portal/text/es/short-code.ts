import type * as en from '../short-code.ts'

export const text: typeof en.text = {
  label: 'Código de su teléfono',
  hint: 'Seis grupos de cuatro cifras. Acéptelo solo de la persona, nunca de un mensaje.',
  incomplete: 'El código tiene 24 cifras. Compruebe que no falta ninguna.',
  differs:
    'Ese código no coincide. Pida otra vez el código de este hospital. Si sigue sin coincidir, otra persona hizo esta solicitud: no la apruebe.',
}
