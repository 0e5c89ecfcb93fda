package request

import "github.com/licet/licet/fsm/fsmpb"

// PoolsPutBy returns the pools that a command defines.
func PoolsPutBy(body *fsmpb.Body) []*fsmpb.PutPool {
	if put := body.GetPutPool(); put != nil {
		return []*fsmpb.PutPool{put}
	}
	return body.GetPutPools().GetPools()
}
