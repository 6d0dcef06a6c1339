// What takes the place of an account in the server's own certificates. No account has this ID.

export const SERVER = 'server';
