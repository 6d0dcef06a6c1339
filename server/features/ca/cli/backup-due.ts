// What every command that creates a key says about backups.

export const BACKUP_DUE = 'a new backup is due: akamu backup FILE --ca-files PASSPHRASE_FILE';
