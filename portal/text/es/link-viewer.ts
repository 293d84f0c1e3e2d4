import type * as en from '../link-viewer.ts'

export const text: typeof en.text = {
  title: 'Abrir un resumen de salud',
  lead: 'Para un enlace SMART Health Link que le dio un paciente. Se abre en este dispositivo.',
  link: 'Enlace',
  from: (host) => `El resumen viene de ${host}.`,
  recipient: 'Su nombre y lugar de trabajo',
  recipientHint: 'El paciente puede ver esto.',
  passcode: 'Clave del enlace',
  passcodeHint: 'Pídasela al paciente.',
  haveCopy: 'Tengo una copia del archivo cifrado',
  copy: 'Archivo cifrado',
  open: 'Abrir',
  opening: 'Abriendo…',
  wrongPasscode: (left) => `Esa clave es incorrecta. Intentos restantes: ${left}.`,
  problems: {
    HEALTH_LINK_INVALID:
      'Este enlace SMART Health Link no está completo. Escanéelo o cópielo de nuevo.',
    HEALTH_LINK_TOO_NEW: 'Este enlace necesita un visor más reciente.',
    HEALTH_LINK_ENDED: 'Este enlace ya no sirve. Pida uno nuevo al paciente.',
    HEALTH_LINK_PASSCODE: 'Esa clave es incorrecta.',
    HEALTH_LINK_UNREADABLE:
      'El archivo está dañado, es demasiado grande o pertenece a otro enlace.',
  },
  summary: 'Resumen de salud',
  supplied:
    'El paciente aportó este resumen. Ningún hospital lo ha firmado, y puede estar incompleto o desactualizado.',
  source: 'Este documento',
  made: (day) => `Creado el ${day}.`,
  written: 'El texto del propio documento',
  section: 'Sección',
  others: (kinds) => `El archivo también contiene registros de estos tipos: ${kinds}.`,
  empty: 'Este enlace no contiene archivos.',
  unknownFile: 'Esta página no puede mostrar este tipo de archivo. Puede guardarlo.',
  print: 'Imprimir',
  download: 'Guardar como archivo',
}
