package transitapi

import (
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

type approvalReceiptsQuery struct {
	After rest.Param `json:"after"` // The value of `next` from the previous page.
}

func approvalReceipts(rq *rest.Request, q *approvalReceiptsQuery, _ *rest.Nothing) (wire.ApprovalReceipts, error) {
	return rq.Server.KMS.Proof.ApprovalReceipts(rq.Context(), rq.Call, keyRef(rq), rq.Vars["approval"], q.After.Text())
}
