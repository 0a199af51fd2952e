// The table of functions, which is all that the library exports.
#include <p11-kit/pkcs11.h>

// No entry may be null. One function can stand in for all unsupported ones, because it reads no arguments.
static CK_RV not_supported(void) { return CKR_FUNCTION_NOT_SUPPORTED; }

#define YES(name) .C_##name = C_##name
#define NO(name) .C_##name = (CK_C_##name)(void (*)(void))not_supported

static CK_FUNCTION_LIST functions = {
	.version = {2, 40},
	YES(Initialize), YES(Finalize), YES(GetInfo), YES(GetFunctionList), YES(GetSlotList), YES(GetSlotInfo),
	YES(GetTokenInfo), YES(GetMechanismList), YES(GetMechanismInfo), YES(OpenSession), YES(CloseSession),
	YES(CloseAllSessions), YES(GetSessionInfo), YES(Login), YES(Logout), YES(GetAttributeValue),
	YES(FindObjectsInit), YES(FindObjects), YES(FindObjectsFinal), YES(SignInit), YES(Sign), YES(SignUpdate),
	YES(SignFinal), YES(GetFunctionStatus), YES(CancelFunction),

	NO(InitToken), NO(InitPIN), NO(SetPIN), NO(GetOperationState), NO(SetOperationState), NO(CreateObject),
	NO(CopyObject), NO(DestroyObject), NO(GetObjectSize), NO(SetAttributeValue), NO(EncryptInit), NO(Encrypt),
	NO(EncryptUpdate), NO(EncryptFinal), NO(DecryptInit), NO(Decrypt), NO(DecryptUpdate), NO(DecryptFinal),
	NO(DigestInit), NO(Digest), NO(DigestUpdate), NO(DigestKey), NO(DigestFinal), NO(SignRecoverInit),
	NO(SignRecover), NO(VerifyInit), NO(Verify), NO(VerifyUpdate), NO(VerifyFinal), NO(VerifyRecoverInit),
	NO(VerifyRecover), NO(DigestEncryptUpdate), NO(DecryptDigestUpdate), NO(SignEncryptUpdate),
	NO(DecryptVerifyUpdate), NO(GenerateKey), NO(GenerateKeyPair), NO(WrapKey), NO(UnwrapKey), NO(DeriveKey),
	NO(SeedRandom), NO(GenerateRandom), NO(WaitForSlotEvent),
};

__attribute__((visibility("default"))) CK_RV C_GetFunctionList(CK_FUNCTION_LIST **list) {
	if (!list) return CKR_ARGUMENTS_BAD;
	*list = &functions;
	return CKR_OK;
}
