# Turns the default configuration of LemonLDAP::NG into an OpenID Connect provider, with Akamu as a client.
.portal = "https://auth.example.com/"
# Self-registration would need more packages.
| .registerDB = "Null"
| .issuerDBOpenIDConnectActivation = 1
| .oidcServicePrivateKeySig = $key
| .oidcServicePublicKeySig = $public_key
| .oidcRPMetaDataOptions.akamu = {
    oidcRPMetaDataOptionsClientID: "akamu",
    oidcRPMetaDataOptionsClientSecret: $secret,
    oidcRPMetaDataOptionsRedirectUris: "https://ca.example.com:8443/login/staff/callback",
    oidcRPMetaDataOptionsIDTokenSignAlg: "RS256",
    oidcRPMetaDataOptionsRequirePKCE: 1,
    oidcRPMetaDataOptionsBypassConsent: 1
  }
| .oidcRPMetaDataExportedVars.akamu = { email: "mail", groups: "groups" }
