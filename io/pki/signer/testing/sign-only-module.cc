// A PKCS#11 module for tests that, like a cloud KMS, can only sign. It forwards to SoftHSM, and
// logs through std::cerr and environ as modules written in C++ do.
// TEST_MODULE_FAULT=device makes C_CreateObject fail, and =label makes it generate misnamed keys.

#include <algorithm>
#include <dlfcn.h>
#include <iostream>
#include <string>
#include <unistd.h>

using Word = unsigned long;
struct Attribute { Word type; char *value; Word length; };
struct FunctionList { Word version; void *at[68]; };
enum { LOGIN = 18, CREATE_OBJECT = 20, GENERATE_KEY_PAIR = 59 };
enum { CKA_LABEL = 3, CKR_DEVICE_ERROR = 0x30, CKR_FUNCTION_NOT_SUPPORTED = 0x54 };

static FunctionList *softhsm, functions;

static bool hasFault(const std::string &name) {
  for (char **entry = environ; *entry; entry++)
    if (*entry == "TEST_MODULE_FAULT=" + name) return true;
  return false;
}

static Word login(Word session, Word user, const char *pin, Word length) {
  std::cerr << "login with " << std::string(pin, length) << std::endl;
  return ((decltype(&login))softhsm->at[LOGIN])(session, user, pin, length);
}

static Word createObject(Word, Attribute *, Word, Word *) {
  return hasFault("device") ? CKR_DEVICE_ERROR : CKR_FUNCTION_NOT_SUPPORTED;
}

static Word generate(Word session, void *mechanism, Attribute *publicKey, Word publicCount,
                     Attribute *privateKey, Word privateCount, Word *publicOut, Word *privateOut) {
  if (!hasFault("label")) {
    std::cout << "create keys in the cloud console" << std::endl;
    return CKR_FUNCTION_NOT_SUPPORTED;
  }
  std::for_each(privateKey, privateKey + privateCount, [](Attribute &attribute) {
    if (attribute.type == CKA_LABEL) attribute.length--;
  });
  return ((decltype(&generate))softhsm->at[GENERATE_KEY_PAIR])(
      session, mechanism, publicKey, publicCount, privateKey, privateCount, publicOut, privateOut);
}

extern "C" Word C_GetFunctionList(FunctionList **list) {
  void *library = dlopen(SOFTHSM, RTLD_NOW | RTLD_DEEPBIND);
  ((decltype(&C_GetFunctionList))dlsym(library, "C_GetFunctionList"))(&softhsm);
  functions = *softhsm;
  functions.at[LOGIN] = (void *)login;
  functions.at[CREATE_OBJECT] = (void *)createObject;
  functions.at[GENERATE_KEY_PAIR] = (void *)generate;
  *list = &functions;
  return 0;
}
