import type * as en from '../wallet-file.ts'

export const text: typeof en.text = {
  open: 'Abrir un archivo de cuenta',
  openLead:
    'Un archivo de cuenta (wallet) guarda una cuenta. Se crea con los comandos de Stele o en este portal.',
  file: 'Archivo de cuenta',
  fileHint: 'Se abre en este dispositivo y no se modifica.',
  passphrase: 'Contraseña del archivo',
  working: 'Esto puede tardar un minuto…',
  name: 'Su nombre completo',
  nameHint: 'Escríbalo como lo tiene su hospital. Lo verán las personas con quienes comparte.',
  notAWallet:
    'Esto no es un archivo de cuenta, o fue editado o está incompleto. Elija otro archivo.',
  keyFile:
    'Este archivo tiene claves de un hospital, no la cuenta de una persona. Elija otro archivo.',
  otherNetwork: 'Este archivo es de otra red de hospitales. Ábralo en el sitio web de su hospital.',
  wrongPassphrase: 'Esa contraseña no abre este archivo. Inténtelo de nuevo.',
  damaged:
    'Este archivo está dañado o es de una versión más nueva de Stele. Pruebe con otra copia.',
  noAccount:
    'Este archivo aún no tiene una cuenta. Use una copia más reciente o pida una invitación a su hospital.',
  notOwn: 'La cuenta de este archivo se creó con las claves de otra persona. Avise a su hospital.',
  replaced:
    'Este archivo ya no sirve: su cuenta se cerró o tiene claves nuevas. Use un archivo más reciente o su código de recuperación, o consulte a su hospital. Revise también la fecha y la hora de este dispositivo.',
  save: 'Guardar un archivo de cuenta',
  saveLead: 'Solo hace falta para usar los comandos de Stele',
  saveWarning:
    'Quien tenga el archivo y su contraseña puede usar su cuenta y actuar por las personas a quienes usted ayuda. Su hospital nunca se lo pedirá. Sirve hasta que usted quite el acceso a un dispositivo perdido.',
  download: 'Guardar el archivo',
  rotating:
    'Aún se está quitando el acceso a sus otros dispositivos. Guarde el archivo cuando termine.',
  nothingToSave:
    'Este dispositivo no tiene una cuenta que funcione, así que no hay nada que guardar.',
  saved: (file) =>
    `El archivo está en sus descargas. Antes de usarlo con un comando, ejecute «chmod 600 ${file}».`,
}
